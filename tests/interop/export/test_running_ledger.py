"""An export of a preset file uses the record in the file's clusters, and is refused if its nodes could not follow."""

import pytest

from bevel_tui.api.previews import resolve_export
from bevel_tui.records.errors import BevelError
from tests.deployed import with_deployed_copy


@with_deployed_copy("besu-one-cluster")
async def test_an_export_that_widens_access_needs_consent(deployed, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", deployed.options.kubeconfig)
    opened = deployed.network.model_copy(update={"access": "public"})
    with pytest.raises(BevelError) as refusal:
        await resolve_export(opened)
    assert refusal.value.details[0] == "`access` is public instead of members"
    assert (await resolve_export(opened, ("access",))).access == "public"

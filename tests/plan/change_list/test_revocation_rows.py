"""The list of changes only mentions revocation lists if there are any."""

import pytest

from bevel_tui import api
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE, deploy_successfully, edit

USERS = "organizations.0.fabric.users"


@pytest.mark.repeated
@with_deployed_copy(TRADE)
async def test_only_a_revocation_shows_revocation_lists(deployed):
    async def list_subjects(wanted):
        return [row.subject for row in (await api.preview(wanted, deployed.options)).rows]

    with_user = edit(deployed.network, (USERS, [{"name": "clerk"}]))
    await deploy_successfully(deployed, with_user)
    assert await list_subjects(edit(with_user, ("platform.channels.1", {"name": "audit"}))) == ["channel audit"]
    assert "maker: revocation lists" in await list_subjects(deployed.network)

"""The wizard warns about a version with security advisories, even if it has been tested."""

import pytest

from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.version_status import describe_version_status


@pytest.mark.parametrize(("platform", "version", "status"), [("besu", "26.8.0", "warning"), ("fabric", "2.5.16", "ok")])
def test_a_tested_version_is_only_ok_without_advisories(platform, version, status):
    draft = Draft()
    draft.set(("platform", "type"), platform)
    draft.set(("platform", "version"), version)
    assert describe_version_status(draft)[0] == status

"""Say whether the chosen version of the ledger has security advisories, and whether it has been tested."""

from __future__ import annotations

from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.choices import describe_test_status
from bevel_tui.network.wizard.fields import field
from bevel_tui.network.wizard.proposals import new_settings
from bevel_tui.platforms.common.versions.tested_versions import TESTED_VERSIONS
from bevel_tui.platforms.common.versions.version_facts import find_advisories, read_current


def describe_version_status(draft: Draft) -> tuple[str, str]:
    """Return a status and a message about whether the chosen version has advisories or has been tested.

    The version that the wizard itself proposes gets no warning for being untested.
    """
    path = ("platform", "version")
    version = str(draft.get(path) or field(path, draft.platform).default or "")
    if find_advisories(draft.platform, version):
        return "warning", f"Security advisories; fixed in {read_current(draft.platform)}"
    is_tried, sentence = describe_test_status(draft.platform, version)
    if not is_tried and draft.platform in TESTED_VERSIONS and version == new_settings(draft).get("version"):
        tested = TESTED_VERSIONS[draft.platform][-1]
        if find_advisories(draft.platform, tested):
            return "info", f"Adds security fixes to the tested {tested}"
        return "info", f"Recommended. Last tested with {tested}"
    return "ok" if is_tried else "warning", sentence

"""The manual states the limits that the file readers enforce."""

import pytest

from bevel_tui.clusters.kube import contexts
from bevel_tui.clusters.state import bundle_file
from bevel_tui.diagnosis import snapshot_file
from bevel_tui.network import load
from bevel_tui.platforms.common import partner_file
from tests.docs.pages import ROOT

SIZES = {
    "preset": f"{load.MAX_SIZE >> 20} MiB",
    "Besu genesis": f"{partner_file.MAX_FILE_SIZE >> 20} MiB",
    "kubeconfig": f"{contexts.MAX_SIZE >> 20} MiB",
    "handoff bundle": f"{bundle_file.MAX_BYTES:,} bytes",
    "snapshot": f"{snapshot_file.MAX_SIZE >> 20} MiB",
}


@pytest.mark.parametrize("name", SIZES)
def test_a_row_has_the_limit_in_the_code(name):
    section = (
        (ROOT / "docs/reference/settings.md").read_text("utf-8").partition("# File sizes\n")[2].partition("\n#")[0]
    )
    (row,) = (line for line in section.splitlines() if line.startswith("|") and name in line)
    assert f"| {SIZES[name]}" in row

"""The manual states the limits that the file readers enforce."""

import pytest

from bevel_tui import strict_yaml_parser
from bevel_tui.clusters.kube import contexts
from bevel_tui.clusters.state import bundle_file
from bevel_tui.diagnosis import snapshot_file
from bevel_tui.network import load
from bevel_tui.platforms.common import partner_file
from bevel_tui.text import bounded_parsers
from tests.docs.pages import ROOT

ROWS = {
    "preset": (load.MAX_SIZE >> 20, strict_yaml_parser.MAX_VALUES, strict_yaml_parser.MAX_DEPTH),
    "Besu genesis": (partner_file.MAX_FILE_SIZE >> 20, partner_file._MAX_DEPTH),
    "kubeconfig": (contexts.MAX_SIZE >> 20, contexts._MAX_VALUES, bounded_parsers.MAX_DEPTH),
    "handoff bundle": (bundle_file.MAX_BYTES, bundle_file.MAX_ITEMS),
    "snapshot in JSON": (snapshot_file.MAX_SIZE >> 20, snapshot_file.MAX_JSON_VALUES),
    "snapshot in YAML": (snapshot_file.MAX_SIZE >> 20, snapshot_file.MAX_YAML_VALUES, bounded_parsers.MAX_DEPTH),
}


@pytest.mark.parametrize("name", ROWS)
def test_a_row_has_the_limits_in_the_code(name):
    lines = (ROOT / "docs/reference/file-limits.md").read_text("utf-8").splitlines()
    (row,) = (line for line in lines if line.startswith(f"| {name}"))
    assert [limit for limit in ROWS[name] if f"| {limit:,} " not in row] == []

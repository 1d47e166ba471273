"""The remedies of one fault's links, also as an earlier version has stored them."""

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.link_faults import merge_remedies


def test_equal_rules_below_different_introductions_are_kept():
    remedies = [f"Allow from {origin}:\nTCP 80 to north" for origin in ("east", "west")]
    fields = {"id": "cluster-link", "category": "clusters", "cluster": "north", "target": "", "status": "failed"}
    links = [CheckResult(summary="blocked", remedy=remedy, **fields) for remedy in remedies]
    assert merge_remedies(links) == "\n".join(remedies)

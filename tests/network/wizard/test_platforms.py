"""What is told of platforms and gateways agrees with the rules."""

from __future__ import annotations

from pathlib import Path

from bevel_tui.network.wizard import choices as platforms
from bevel_tui.network.wizard.offers import offer_ledgers
from bevel_tui.platforms.common.versions.tested_versions import TESTED_VERSIONS
from bevel_tui.platforms.registry import PLATFORMS


def test_only_what_rules_refuse_is_refused() -> None:
    assert platforms.refusals_by_gateway("fabric", 2)["haproxy"] is None
    assert platforms.refusals_by_gateway("fabric", 2)["none"] is not None
    assert platforms.refusals_by_gateway("fabric", 1)["none"] is None
    assert "use haproxy" in str(platforms.refusals_by_gateway("fabric", 1)["ambassador"])
    assert platforms.refusals_by_gateway("indy", 3)["none"] is None
    assert all(platforms.refusals_by_gateway(p, n)["istio"] for p in PLATFORMS for n in (1, 2))


def test_every_platform_and_gateway_is_told_of() -> None:
    assert offer_ledgers().list_offered("besu") == ("besu", "fabric", "more")
    for about in (*PLATFORMS.values(), *platforms.GATEWAYS.values()):
        assert about.title and about.sentence


def test_only_versions_in_the_manuals_trials_count_as_tried():
    limits = (Path(__file__).parents[3] / "docs" / "limits.md").read_text()
    trials = limits[: limits.index("## Not tried")]
    for name, record in PLATFORMS.items():
        assert (name in TESTED_VERSIONS) == record.tried_on.startswith("real")
        assert all(version in trials for version in TESTED_VERSIONS.get(name, ()))
    assert [platforms.describe_test_status("besu", version)[0] for version in ("26.8.0", "26.10.2")] == [True, False]

"""What is told of platforms and gateways agrees with the rules."""

from __future__ import annotations

from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.wizard import choices as platforms


def test_only_what_rules_refuse_is_refused() -> None:
    assert platforms.refusals_by_gateway("fabric", 2)["haproxy"] is None
    assert platforms.refusals_by_gateway("fabric", 2)["none"] is not None
    assert platforms.refusals_by_gateway("fabric", 1)["none"] is None
    assert "use haproxy" in str(platforms.refusals_by_gateway("fabric", 1)["ambassador"])
    assert platforms.refusals_by_gateway("indy", 3)["none"] is None
    assert all(platforms.refusals_by_gateway(p, n)["istio"] for p in PLATFORMS for n in (1, 2))


def test_every_platform_and_gateway_is_told_of() -> None:
    assert len(platforms.platform_names()) == 7
    for about in (*PLATFORMS.values(), *platforms.GATEWAYS.values()):
        assert about.title and about.sentence.endswith(".")

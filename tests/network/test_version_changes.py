"""Versions with which the nodes of a running network would not start are refused, with the reason."""

from __future__ import annotations

import pytest

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState
from tests.network.documents import BESU, FABRIC, build_network, with_values

VERSION, TESSERA = "platform.version", ("platform.transaction_manager", "tessera")
CLIQUE = ("platform.consensus", "clique")


@pytest.mark.parametrize(
    ("founded", "applied", "wanted", "reason"),
    [
        ("23.10.2", "23.10.2", "24.1.0", None),
        ("23.10.2", "24.1.0", "23.10.2", None),
        ("23.10.2", "23.10.2", "26.8.0", None),
        ("23.10.2", "26.8.0", "27.1.3", None),
        ("23.10.2", "24.3.0", "24.1.0", None),
        ("24.3.0", "24.3.0", "24.1.0", "The earliest supported version is 24.3.0"),
        ("23.10.2", "23.10.2", "22.10.2", "Use 23.10.0 or later"),
        ("22.10.2", "22.10.2", "26.2.0", None),  # its nodes never started
        ("24.3.0", "24.9.1", "24.5.1", None),
        ("23.10.2", "25.12.0", "26.2.0", "Use 26.6.0 or later"),
        ("26.1.0", "26.1.0", "26.2.0", None),
        ("23.10.2", "23.10.2", "our-own-build", None),
    ],
)
def test_besu_versions_that_would_not_start_are_refused(
    founded: str, applied: str, wanted: str, reason: str | None
) -> None:
    old = with_values(BESU, ("defaults", 2024))
    recorded_state = RecordedState.of(build_network(with_values(old, (VERSION, founded)))).after(
        build_network(with_values(old, (VERSION, applied)))
    )
    found = list_effects(recorded_state, build_network(with_values(BESU, (VERSION, wanted))))
    refusals = [one for one in found if one.kind != "note"]
    assert [(one.path, one.kind) for one in refusals] == ([(VERSION, "never")] if reason else [])
    assert not reason or reason in refusals[0].reason


@pytest.mark.parametrize(("applied", "is_told"), [("26.8.0", True), ("26.8.1", False)])
def test_upgrade_announces_the_limit_for_transactions(applied: str, is_told: bool) -> None:
    effects = list_effects(
        RecordedState.of(build_network(with_values(BESU, (VERSION, applied)))),
        build_network(with_values(BESU, (VERSION, "26.11.2"))),
    )
    assert ("transaction-size-limit" in [one.code for one in effects]) is is_told


@pytest.mark.parametrize(
    ("choice", "wanted", "refused"),
    [(TESSERA, "25.5.0", False), (TESSERA, "25.6.0", True), (CLIQUE, "26.2.0", False), (CLIQUE, "26.4.0", True)],
)
def test_tessera_and_clique_end_with_their_last_version(choice: tuple[str, str], wanted: str, refused: bool) -> None:
    recorded_state = RecordedState.of(build_network(with_values(BESU, choice, (VERSION, "23.10.2"))))
    found = list_effects(recorded_state, build_network(with_values(BESU, choice, (VERSION, wanted))))
    assert [one.path for one in found] == [VERSION] * refused


def test_charts_of_the_user_may_start_any_version() -> None:
    own_charts = with_values(BESU, ("charts", {"ledger": {"path": "my-charts"}}), TESSERA)
    assert (
        list_effects(
            RecordedState.of(build_network(own_charts)), build_network(with_values(own_charts, (VERSION, "25.8.0")))
        )
        == ()
    )


def test_fabric_stays_with_or_without_a_system_channel() -> None:
    recorded_state = RecordedState.of(build_network(with_values(FABRIC, (VERSION, "2.2.2"))))
    (found,) = list_effects(recorded_state, build_network(with_values(FABRIC, (VERSION, "2.5.4"))))
    assert (found.path, found.kind) == (VERSION, "never") and "system channel" in found.reason


@pytest.mark.parametrize(
    ("version", "period", "validators", "is_told"),
    [
        ("26.8.1", 300, 5, True),
        ("26.8.1", 300, 3, True),
        ("26.8.1", 300, 4, False),
        ("26.8.1", 10, 5, False),
        ("26.8.0", 300, 5, False),
    ],
)
def test_a_vote_with_a_long_empty_block_period_is_announced(version, period, validators, is_told) -> None:
    document = with_values(BESU, (VERSION, version), ("platform.block_period", 2))
    facts = RecordedState.of(build_network(document, ("platform.empty_block_period", period)))
    effects = list_effects(facts, build_network(document, ("organizations.0.besu.validators", validators)))
    assert ("vote-delays-blocks" in [one.code for one in effects]) is is_told

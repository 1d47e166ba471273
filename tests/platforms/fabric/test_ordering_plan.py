"""The updates and steps with which a running Fabric network changes its ordering organizations."""

from __future__ import annotations

import json
from dataclasses import replace

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.model import Network
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.gate.destructive_changes import is_harmless
from bevel_tui.plan.step_queries import add_needed_ids, map_needs, select_releases
from bevel_tui.platforms.common.permanent_facts import Installed, LedgerLists
from bevel_tui.platforms.fabric.history import plan_changes
from bevel_tui.platforms.fabric.members import list_memberships
from bevel_tui.platforms.fabric.steps.ordering_changes import RESTART_VARIABLE
from tests.platforms.fabric.ordering_records import deploy, make_network, plan_releases, store
from tests.sampling import sample_every

CENTRAL = make_network(maker=3, carrier=0, bank=0)
SPREAD = make_network(maker=1, carrier=1, bank=1)


def interrupt(state: RecordedState, wanted: Network, *, done: int) -> RecordedState:
    """Return the record of a run that stopped after `done` updates, while the next one's Jobs were running."""
    planned = state.after(wanted)
    releases = {}
    for step in select_releases(build(wanted, planned).steps):
        _, is_update, number = step.release.partition("-update-")
        if not is_update or int(number) <= done:
            releases[step.id] = Installed("done")
        else:
            releases[step.id] = Installed("begun" if int(number) == done + 1 else "absent")
    return store(planned.as_begun(state).settle(releases))


def list_changes(state: RecordedState, wanted: Network) -> list[str]:
    updates = (update for update in state.after(wanted).ledger.updates if update.state == "planned")
    return [f"{'+' if one.joins else '-'}{one.kind} {one.orderer or one.organization}" for one in updates]


def test_admissions_precede_additions_and_endpoints_go_before_consenters() -> None:
    assert list_changes(deploy(CENTRAL), SPREAD) == [
        "+group carrier",
        "+group bank",
        "+consenter orderer-carrier-1",
        "+consenter orderer-bank-1",
        "-endpoints maker",
        "-consenter orderer2",
        "-consenter orderer3",
    ]


def test_peers_restart_between_the_withdrawal_and_the_first_removal() -> None:
    releases = plan_releases(deploy(CENTRAL), SPREAD)
    for name in ("maker", "carrier", "bank"):
        peer = releases[f"{name}/peer0"]
        assert RESTART_VARIABLE in json.dumps(peer.values, default=str)
        assert releases["maker/orders-update-5"].id in peer.upgrades_after
        assert peer.id in releases["maker/orders-update-6"].needs


def test_newcomer_proves_its_connection_before_its_admission() -> None:
    releases = plan_releases(deploy(CENTRAL), SPREAD)
    checks = {step.organization: step for step in releases.values() if "connection" in step.values.get("update", ())}
    assert checks["carrier"].id in releases["maker/orders-update-1"].needs
    assert checks["bank"].id in releases["maker/orders-update-2"].needs
    assert "orderer1.maker-net:7050" in checks["bank"].values["peer"]["otherOrderers"]


def test_first_peer_keeps_the_enrolment_scripts_and_the_founders_address() -> None:
    releases = plan_releases(deploy(CENTRAL), SPREAD)
    assert releases["bank/peer0"].values["certs"]["settings"]["createConfigMaps"]
    assert not releases["bank/orderer-bank-1"].values["certs"]["settings"]["createConfigMaps"]
    assert releases["bank/peer0"].values["peer"]["ordererAddress"] == "orderer1.maker-net:7050"


def test_finished_change_keeps_its_releases_and_gates_no_node() -> None:
    before = plan_releases(deploy(CENTRAL), SPREAD)
    state = deploy(CENTRAL, SPREAD)
    after = plan_releases(state, SPREAD)
    assert {name: step.values for name, step in after.items()} == {name: step.values for name, step in before.items()}
    needs = map_needs(build(SPREAD, state.after(SPREAD)).steps)
    for name in ("bank/orders", "bank/orderer-bank-1", "bank/peer0"):
        assert not [need for need in add_needed_ids(needs, [after[name].id]) if "-update-" in need]
        assert not after[name].upgrades_after


@pytest.mark.parametrize("done", sample_every(2, range(7)))
@pytest.mark.parametrize("wanted", [CENTRAL, SPREAD], ids=["rollback", "continuation"])
def test_interrupted_change_ends_with_the_presets_orderers(done: int, wanted: Network) -> None:
    state = interrupt(deploy(CENTRAL), SPREAD, done=done)
    planned, planner = plan_changes(state, wanted)
    expected = deploy(wanted).ledger
    assert sorted(planned.list_consenters("orders")) == sorted(expected.list_consenters("orders"))
    assert planned.list_ordering_organizations("orders") == expected.list_ordering_organizations("orders")
    assert not planner.unsigned
    assert plan_releases(state, wanted)
    assert list_changes(store(state.after(wanted).settle({}, "complete")), wanted) == []


def test_rollback_restores_withdrawn_endpoints() -> None:
    updates = interrupt(deploy(CENTRAL), SPREAD, done=4).after(CENTRAL).ledger.updates
    (restoration,) = (one for one in updates if one.kind == "endpoints" and one.organization == "maker")
    assert (restoration.state, restoration.endpoints) == ("planned", ("orderer1", "orderer2", "orderer3"))


def test_doubtful_admission_is_undone_by_the_others_first() -> None:
    (update,) = interrupt(deploy(CENTRAL), SPREAD, done=0).after(CENTRAL).ledger.updates
    assert (update.kind, update.joins, update.signers) == ("group", False, ("maker", "carrier"))


def test_rollback_deletes_no_data_but_the_new_orderer() -> None:
    members = ("maker", "carrier")
    before = make_network(members, maker=3, carrier=0, bank=0)
    releases = plan_releases(deploy(before), make_network(members, maker=3, carrier=0, bank=1))
    added = releases.keys() - plan_releases(deploy(before), before).keys()
    assert "bank/definition" in added
    assert [name for name in added if not is_harmless(releases[name])] == ["bank/orderer-bank-1"]


def test_lost_organization_leaves_first_and_signs_nothing() -> None:
    wanted = make_network(maker=1, carrier=1, insurer=1)
    state = deploy(SPREAD)
    assert list_changes(state, wanted)[2:] == [
        "-consenter orderer-bank-1",
        "+group insurer",
        "+consenter orderer-insurer-1",
    ]
    assert not [update for update in state.after(wanted).ledger.updates if "bank" in update.signers]


def test_interrupted_removal_is_not_counted_as_a_failed_orderer() -> None:
    _, remaining = list_memberships(interrupt(deploy(CENTRAL), SPREAD, done=6), SPREAD)
    assert [str(member) for member in remaining.removed] == ["maker/orderer3"]


def test_only_new_batch_settings_need_the_new_ordering_organizations() -> None:
    def list_signers(state: RecordedState, timeout: str) -> list[str]:
        releases = plan_releases(state, make_network(timeout=timeout, maker=1, carrier=1, bank=1)).values()
        return [str(step.organization) for step in releases if "batch" in step.values.get("update", ())]

    central = make_network(timeout="1s", maker=3, carrier=0, bank=0)
    spread = deploy(central, make_network(timeout="1s", maker=1, carrier=1, bank=1))
    assert list_signers(deploy(central), "1s") == list_signers(spread, "1s") == ["maker"]
    assert list_signers(spread, "2s") == ["maker", "carrier"]


def away(state: RecordedState, *names: str) -> RecordedState:
    return replace(state, absent=frozenset(names))


@pytest.mark.parametrize(("is_admitted", "changes"), [(True, ["-member shop"]), (False, [])])
def test_the_ledger_says_whether_an_absent_signer_has_admitted_a_member(is_admitted: bool, changes: list[str]) -> None:
    members = ("maker", "carrier", "bank")
    before = make_network(members, maker=1, carrier=1, bank=1, shop=0)
    state = interrupt(deploy(before), make_network(maker=1, carrier=1, bank=1, shop=0), done=0)
    listed = {f"{name}MSP": name for name in ((*members, "shop") if is_admitted else members)}
    state = replace(away(state, "carrier"), listed=LedgerLists({"orders/Application": listed}))
    assert list_changes(state, before) == changes


def test_batch_signers_are_chosen_among_those_present_and_kept() -> None:
    wanted = make_network(timeout="1s", maker=1, carrier=1, bank=1)
    state = away(deploy(SPREAD), "maker")
    during = plan_releases(state, wanted)
    assert sorted(step.organization for name, step in during.items() if "-update-" in name) == ["bank", "carrier"]
    assert plan_releases(store(state.after(wanted).settle({}, "complete")), wanted).keys() == during.keys()


@pytest.mark.parametrize(
    ("absent", "wanted", "needed"),
    [
        (["maker"], make_network(("maker", "carrier"), maker=1, carrier=1, bank=1), []),
        (["bank"], make_network(maker=1, carrier=1, bank=1, shop=0), []),
        (["maker"], make_network(maker=1, carrier=1, bank=1, shop=0), ["maker"]),
        (["bank"], make_network(maker=2, carrier=1, bank=1), ["bank"]),
        (["carrier", "bank"], make_network(timeout="1s", maker=1, carrier=1, bank=1), ["carrier"]),
        (["maker", "bank"], make_network(("maker", "carrier"), maker=1, carrier=1, bank=1), ["maker"]),
    ],
)
def test_absent_organization_is_only_needed_if_those_present_do_not_suffice(
    absent: list[str], wanted: Network, needed: list[str]
) -> None:
    planned, planner = plan_changes(away(deploy(SPREAD), *absent), wanted)
    assert list(planner.needed) == needed
    assert needed or not {name for update in planned.updates for name in update.signers} & set(absent)

"""The wizard proposes a closed network, opens one only on request, and keeps the access of a running one."""

import json

import pytest

from bevel_tui import api
from bevel_tui.network.access.ways import list_unchosen_ways, list_ways_in
from bevel_tui.network.defaults import assume_running, resolve_defaults
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.network.needed_ranges import RANGES_PATH
from bevel_tui.network.save import dump
from bevel_tui.network.wizard import offers, questions
from bevel_tui.network.wizard.answers import ACCESS, GATEWAY_CHOICE, Draft
from bevel_tui.network.wizard.exposure import describe_exposure
from bevel_tui.plan.forecast import forecast_new_network
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.chain_ids import RANDOM_CHAIN_IDS
from bevel_tui.records.survey import SurveyRow

RANGES = ["203.0.113.0/24"]
NEEDING_RANGES = ("quorum", "corda", "corda-enterprise", "indy")


def propose(ledger: str, contexts=("east", "west"), **facts) -> Draft:
    draft = Draft()
    draft.pick(contexts)
    for context in contexts:
        draft.record_survey_row(SurveyRow(context=context, **{"server": "https://s", **facts}))
    draft.set(("platform", "type"), ledger)
    draft.set(("clusters", 0, "domain"), "east.acme.org")
    return draft


def list_error_codes(draft: Draft) -> list[str]:
    return [error.code for error in draft.evaluate().errors]


def deploy_saved(draft: Draft, running: Network | None = None) -> Network:
    """Return what a deployment makes of the saved preset."""
    assert list_error_codes(draft) == []
    return resolve_defaults(parse(dump(draft.evaluate().network)), running)


@pytest.mark.parametrize("ledger", PLATFORMS)
def test_the_proposal_is_closed_and_asks_for_ranges_where_the_ledger_needs_them(ledger):
    draft = propose(ledger)
    asked = [field.path for field in questions.SECTIONS["access"].list_fields(draft) if not field.advanced]
    assert asked == ([ACCESS, RANGES_PATH] if ledger in NEEDING_RANGES else [ACCESS])
    if ledger in NEEDING_RANGES:
        assert list_error_codes(draft) == ["ranges-missing"]
        draft.set(RANGES_PATH, ["0.0.0.0/1"])
        assert list_error_codes(draft) == ["access-missing"]
        draft.set(RANGES_PATH, RANGES)
    assert list_ways_in(deploy_saved(draft)) == []
    saved = parse(dump(draft.evaluate().network))
    assert saved.access == "members" and saved.defaults is not None


@pytest.mark.parametrize("ledger", PLATFORMS)
@pytest.mark.parametrize("facts", [{"simulated": True}, {"provider": "kind", "server": ""}])
@pytest.mark.parametrize("contexts", [("east",), ("east", "west")])
def test_a_trial_is_closed_without_an_answer(ledger, facts, contexts):
    assert list_ways_in(deploy_saved(propose(ledger, contexts, **facts))) == []


@pytest.mark.parametrize("ledger", ["besu", "corda"])
def test_everyone_is_stated_and_does_not_move_to_another_ledger(ledger):
    draft = propose(ledger)
    draft.set(ACCESS, "everyone")
    network = deploy_saved(draft)
    assert network.access == "public" and list_ways_in(network)
    draft.set(("platform", "type"), "quorum")
    assert draft.document()["access"] == "members"


def test_indys_node_ports_need_the_choice():
    draft = propose("indy", ("east",))
    draft.set(GATEWAY_CHOICE, "none")
    assert "access" in [step.id for step in questions.list_steps(draft)]
    assert list_error_codes(draft) == ["access-missing"]
    draft.set(ACCESS, "everyone")
    assert deploy_saved(draft).access == "public"


@pytest.mark.parametrize("ledger", ["besu", "quorum"])
def test_each_new_chain_has_its_own_id_which_the_draft_keeps(ledger):
    first, second, restored = propose(ledger), propose(ledger), Draft()
    restored.restore(json.loads(json.dumps(first.export())))
    chain_ids = [draft.document()["platform"]["chain_id"] for draft in (first, restored, second)]
    assert chain_ids[0] == chain_ids[1] != chain_ids[2] and chain_ids[0] in RANDOM_CHAIN_IDS


@pytest.mark.parametrize(
    "lines",
    [
        "",
        "access: public",
        "access: closing",
        "exposure: {rpc: token}",
        "access: public\nexposure: {rpc: token, source_ranges: [192.0.2.0/24]}",
        "access: members\nexposure: {rpc: public, source_ranges: [192.0.2.0/24]}",
        "access: members\nexposure: {rpc: none}",
    ],
)
def test_an_edit_keeps_the_access_of_a_running_network(lines):
    preset = parse(f"{dump(api.load('besu-haproxy'))}{lines}\n")
    running = assume_running(preset)
    for opened in (preset, running):
        draft = Draft.of(opened)
        assert draft.reach in offers.offer_access(draft).choices
        draft.set(("organizations", 1, "besu", "members"), 2)
        edited = deploy_saved(draft, running)
        assert (edited.access, edited.exposure, edited.platform) == (running.access, running.exposure, running.platform)


def test_a_running_network_can_be_closed_in_two_steps_and_opened_again():
    running = assume_running(api.load("besu-haproxy"))
    for answer, ways in (("closing", {"json-rpc"}), ("token", set()), ("everyone", {"json-rpc", "p2p"})):
        draft = Draft.of(running)
        assert answer in offers.offer_access(draft).choices
        draft.set(ACCESS, answer)
        draft.set(RANGES_PATH, None)
        running = deploy_saved(draft, running)
        assert {way.kind for way in list_ways_in(running)} == ways


def test_ranges_that_the_user_deletes_are_not_kept():
    running = resolve_defaults(parse(f"{dump(api.load('besu-haproxy'))}exposure: {{source_ranges: [192.0.2.0/24]}}\n"))
    draft = Draft.of(running)
    draft.set(RANGES_PATH, None)
    assert deploy_saved(draft, running).exposure.source_ranges == ()


def test_an_old_draft_of_a_silent_preset_does_not_open_the_network():
    exported = Draft.of(api.load("besu-haproxy")).export()
    old = {key: value for key, value in exported.items() if key not in ("loaded_reach", "has_ranges", "chain_id")}
    draft = Draft()
    draft.restore({**old, "switches": [["reach", "everyone"]]})
    assert "access" not in draft.document()


@pytest.mark.parametrize("name", ["besu-one-cluster", "quorum-one-cluster", "corda-one-cluster"])
@pytest.mark.parametrize(("answer", "access"), [("members", "members"), ("everyone", "public")])
def test_a_running_network_without_a_gateway_can_choose_its_access(name, answer, access):
    running = assume_running(api.load(name))
    draft = Draft.of(running)
    assert list_unchosen_ways(deploy_saved(draft, running))
    (asked,) = questions.SECTIONS["access"].list_fields(draft)
    assert list(asked.choices) == ["unstated", "members", "everyone"]
    draft.set(ACCESS, answer)
    edited = deploy_saved(draft, running)
    assert (edited.access, list_unchosen_ways(edited)) == (access, [])


@pytest.mark.parametrize(
    ("ledger", "answer"),
    [
        *(("fabric", answer) for answer in ("members", "ranges", "everyone")),
        *(("besu", answer) for answer in ("token", "ranges", "no-rpc", "everyone")),
    ],
)
def test_the_description_of_an_answer_agrees_with_its_plan(ledger, answer):
    draft = propose(ledger)
    draft.set(ACCESS, answer)
    draft.set(RANGES_PATH, RANGES if answer == "ranges" else None)
    facts = describe_exposure(draft, answer)
    forecast = forecast_new_network(deploy_saved(draft))
    network = forecast.network
    assert facts["Ports"].startswith("Any address") == (not network.exposure.source_ranges)
    if ledger == "fabric":
        has_metrics = any("/metrics" in endpoint.paths for endpoint in forecast.plan.endpoints)
        assert facts["Metrics"].startswith("Anyone") == has_metrics
    else:
        assert facts["Clients"].startswith("Anyone") == (network.exposure.rpc == "public")
        assert ("allowlist" in facts["Nodes"]) == network.platform.has_node_allowlist

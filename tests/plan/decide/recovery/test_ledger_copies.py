"""The facts that the rules against a second ledger get about each node and each channel.

`start_rules` is checked against a model, but it is only as good as these facts.
"""

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects import volume_marks
from bevel_tui.plan.decide.recovery import ledger_copies
from bevel_tui.plan.decide.recovery.ledger_copies import CATCHING_UP, VoterStarts, check_voter_starts
from bevel_tui.plan.decide.recovery.node_participation import is_block_overdue, is_stopped, is_taking_part
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.chain_files import ChainPosition
from tests.plan.decide.recovery.damaged_networks import (
    BACKUP,
    DEPLOYED,
    LATER,
    besu,
    change_former_steps,
    change_record,
    deploy_layout,
    end_chain,
    end_channel,
    fabric,
    make_network,
)

OPENED = {volume_marks.ANNOTATION: volume_marks.format_mark(volume_marks.VolumeMark(frozenset({("tool", "tool:1")})))}
RUNNING = ("kept", "running", 9)
EMPTY = ("empty", "starting", 0)
VALIDATORS = [f"alpha/validator-{number}" for number in (1, 2, 3, 4)]
ORDERERS = [f"alpha/orderer{number}" for number in (1, 2, 3)]


def map_copies(proposal, channel=""):
    """Return each node's copy of a channel, or nothing if the rules were skipped."""
    verdicts = [verdict for verdict in check_voter_starts(proposal).verdicts if verdict.service.channel == channel]
    return {str(copy.node): copy for verdict in verdicts for copy in verdict.copies}


def summarize(copy):
    return copy.volume, copy.state, copy.block


def summarize_copies(proposal, channel=""):
    return {name: summarize(copy) for name, copy in map_copies(proposal, channel).items()}


def lose(layout, *nodes, **changes):
    model = deploy_layout(layout, **changes)
    model.lose_volumes(*nodes)
    return model


def test_each_channel_has_its_own_voters_and_holders():
    proposal = lose("fabric", "alpha/orderer2").plan()
    orderers = {"alpha/orderer1": RUNNING, "alpha/orderer2": EMPTY, "gamma/orderer-gamma-1": RUNNING}
    side = orderers | {"alpha/peer0": RUNNING, "gamma/peer0": RUNNING}
    assert summarize_copies(proposal, "side") == side
    assert summarize_copies(proposal, "main") == side | {"beta/peer0": RUNNING, "beta/peer1": RUNNING}
    verdicts = check_voter_starts(proposal).verdicts
    voters = [
        (one.service.channel, one.service.quorum.needed, {str(each.node) for each in one.voters}) for one in verdicts
    ]
    assert voters == [("main", 2, set(orderers)), ("side", 2, set(orderers))]


@pytest.mark.parametrize(
    ("layout", "lost"),
    [
        pytest.param("besu", [], id="nothing-lost"),
        pytest.param("solo", ["beta/peer0"], id="a-peer-affects-no-voter"),
        pytest.param("joined", ["alpha/member-alpha-1"], id="partners-run-the-voters"),
        pytest.param("corda", ["beta/node-beta-1"], id="no-chain"),
    ],
)
def test_no_node_is_asked_unless_a_start_could_fork_the_ledger(layout, lost):
    model = lose(layout, *lost)
    assert (check_voter_starts(model.plan()), model.queries) == (VoterStarts(), [])


def test_the_voters_of_another_platform_do_not_matter():
    proposal = replace(lose("sole", "alpha/validator-1").plan(), network=make_network("solo"))
    assert check_voter_starts(proposal) == VoterStarts()


@pytest.mark.parametrize(
    ("layout", "annotations", "is_checked"),
    [
        pytest.param("besu", OPENED, False, id="has-run-on-it"),
        pytest.param("besu", {}, True, id="never-opened"),
        pytest.param(
            "besu", {volume_marks.ANNOTATION: volume_marks.format_mark(volume_marks.VolumeMark())}, True, id="due"
        ),
        pytest.param("besu", OPENED | {CATCHING_UP: "true"}, True, id="still-catching-up"),
        pytest.param("sole", OPENED, True, id="beside-a-single-validator"),
    ],
)
def test_a_stopped_node_resumes_on_a_new_volume_that_it_has_already_used(layout, annotations, is_checked):
    model = deploy_layout(layout)
    model.stop_node("gamma/member-gamma-1")
    model.replace_volume("gamma/member-gamma-1", annotations=annotations)
    assert bool(check_voter_starts(model.plan()).verdicts) == is_checked


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        pytest.param({}, ("replaced", "starting", None), id="bound"),
        pytest.param({"status": {"phase": "Lost"}}, EMPTY, id="lost"),
        pytest.param({"status": {"phase": "Pending"}}, EMPTY, id="pending"),
        pytest.param(
            {"status": {"phase": "Pending"}, "spec": {"dataSource": {"name": "snapshot"}}},
            ("replaced", "starting", None),
            id="pending-with-a-source",
        ),
    ],
)
def test_an_unmarked_claim_shows_whether_it_can_have_blocks(content, expected):
    model = deploy_layout("besu")
    model.stop_node("alpha/validator-2")
    model.replace_volume("alpha/validator-2", **content)
    assert summarize_copies(model.plan())["alpha/validator-2"] == expected


def test_only_the_claims_of_a_nodes_blocks_count():
    model = deploy_layout("tessera")
    step = model.find_step("beta/member-beta-1")
    claims = ledger_copies.list_ledger_claims(model.plan().running, step)
    assert [claim.name for claim in claims] == ["data-besu-node-member-beta-1-0"]


def test_a_moving_volume_that_is_proven_to_be_current_counts_as_kept():
    model = lose("besu", "alpha/validator-1")
    model.restore_volume("alpha/validator-2", end_chain(9))
    proposal = model.plan()
    assert summarize_copies(proposal)["alpha/validator-2"] == ("restored", "starting", 9)
    moving = replace(proposal, current_copies=frozenset({"east/alpha-bes/validator-2"}))
    assert summarize_copies(moving)["alpha/validator-2"] == ("kept", "starting", 9)


@pytest.mark.parametrize(
    ("changes", "options", "state"),
    [({}, {}, "starting"), ({"beta": besu(1, 0)}, {}, "stopped"), ({}, {"left_alone": ("beta",)}, "stopped")],
    ids=["planned", "dropped", "absent"],
)
def test_a_stopped_node_only_starts_if_the_run_deploys_it(changes, options, state):
    model = lose("besu", "alpha/validator-1")
    model.stop_node("beta/member-beta-1")
    proposal = model.plan(make_network("besu", **changes), **options)
    assert summarize_copies(proposal)["beta/member-beta-1"] == ("kept", state, None)


def test_the_nodes_of_a_forgotten_cluster_hold_nothing():
    proposal = lose("sole", "alpha/validator-1").plan(make_network("sole", gamma=None), forgotten=("west",))
    assert summarize_copies(proposal) == {"alpha/validator-1": EMPTY, "beta/member-beta-1": RUNNING}


def test_partners_are_holders_of_unknown_height():
    copies = map_copies(lose("partner", "alpha/validator-1").plan())
    assert list(copies) == [*VALIDATORS, "beta/member-beta-1", "bank/bank"]
    assert (copies["bank/bank"].node.role, summarize(copies["bank/bank"])) == ("partner", ("kept", "running", None))


@pytest.mark.parametrize(("height", "outsiders"), [(9, True), (0, False)])
def test_the_ledger_is_asked_for_its_voters_once_it_has_blocks(height, outsiders):
    model = lose("sole", "alpha/validator-1")
    model.height = height
    model.ledger_lists = {"validators": {f"0x{number:040x}": "" for number in range(4)}}
    (verdict,) = check_voter_starts(model.plan()).verdicts
    unlisted = [voter for voter in verdict.voters if not voter.node.cluster]
    assert (bool(unlisted), verdict.service.quorum.needed) == (outsiders, 3 if outsiders else 1)


def test_a_validator_that_an_unfinished_run_has_not_started_does_not_vote():
    model = deploy_layout("halves")
    grown = make_network("halves", beta=besu(3))
    model.begin(grown)
    model.lose_volumes("alpha/validator-1")
    (verdict,) = check_voter_starts(model.plan(grown)).verdicts
    assert [str(voter.node) for voter in verdict.voters] == [
        *VALIDATORS[:2],
        "beta/validator-beta-1",
        "beta/validator-beta-2",
    ]


def test_the_unmarked_volume_of_a_new_node_is_its_first():
    model = lose("sole", "alpha/validator-1", beta=besu(0, 2))
    for member in ("beta/member-beta-1", "beta/member-beta-2"):
        model.replace_volume(member)
    copies = map_copies(change_record(model.plan(), is_complete=False, completed=make_network("sole")))
    assert (copies["beta/member-beta-1"].volume, copies["beta/member-beta-2"].volume) == ("replaced", "kept")


def begin_first_deployment(height):
    """Return a network without marks, in which the only validator has no volume."""
    model = lose("sole", "alpha/validator-1")
    model.remove_marks()
    model.height = height
    return model


def test_an_unfinished_first_deployment_without_blocks_has_nothing_to_lose():
    model = begin_first_deployment(0)
    proposal = change_record(model.plan(operator=["alpha", "beta"]), is_complete=False)
    assert check_voter_starts(proposal) == VoterStarts()
    assert [query.nodes for query in model.queries] == [("south/beta-bes/member-beta-1",)]


@pytest.mark.parametrize("sign", ["complete", "once-complete", "restored-record", "restored-volume"])
def test_any_sign_of_an_earlier_run_makes_the_rules_apply(sign):
    model = begin_first_deployment(0)
    if sign == "restored-record":
        model.restore_records("beta")
    if sign == "restored-volume":
        model.restore_volume("beta/member-beta-1")
    completed = model.network if sign == "once-complete" else None
    proposal = change_record(model.plan(), is_complete=sign == "complete", completed=completed)
    assert len(check_voter_starts(proposal).verdicts) == 1


@pytest.mark.parametrize(("report", "holders"), [({}, {"gamma/member-gamma-1": RUNNING}), (None, {})])
def test_in_a_first_deployment_with_blocks_another_operators_node_only_counts_if_it_responds(report, holders):
    model = begin_first_deployment(9)
    model.reports = {"gamma/member-gamma-1": report}
    proposal = change_record(model.plan(operator=["alpha", "beta"]), is_complete=False)
    assert summarize_copies(proposal) == {"alpha/validator-1": EMPTY, "beta/member-beta-1": RUNNING, **holders}


def test_in_a_first_deployment_a_silent_voter_counts_but_is_not_called_down():
    model = lose("halves", "alpha/validator-1")
    model.remove_marks()
    model.scale("alpha/validator-2", 1)
    model.reports = {"alpha/validator-2": None}
    voter = map_copies(change_record(model.plan(), is_complete=False))["alpha/validator-2"]
    assert (voter.is_silent, voter.is_unreachable) == (True, False)


def test_peers_are_asked_before_orderers_and_stopped_or_empty_nodes_not_at_all():
    model = deploy_layout("fabric")
    model.restore_volume("alpha/orderer2", {"main": ChainPosition(6), "side": ChainPosition(1)})
    model.stop_node("alpha/peer0", {"main": ChainPosition(8)})
    model.replace_volume("beta/peer1", status={"phase": "Lost"})
    check_voter_starts(model.plan(operator=["alpha", "beta"]))
    assert [query.nodes for query in model.queries] == [
        ("south/beta-net/peer0", "west/gamma-net/peer0"),
        ("east/alpha-net/orderer1", "west/gamma-net/orderer-gamma-1"),
    ]
    # only the last block of a restored volume needs a comparison, and all nodes have the same block 0
    assert {query.hashed for query in model.queries} == {(("main", 5),)}


def test_a_ledger_without_orderers_needs_one_query():
    model = lose("sole", "alpha/validator-1")
    check_voter_starts(model.plan())
    assert [query.nodes for query in model.queries] == [
        ("south/beta-bes/member-beta-1", "west/gamma-bes/member-gamma-1")
    ]


@pytest.mark.parametrize(
    ("layout", "operator", "replicas", "ready", "responds", "is_unreachable"),
    [
        pytest.param("sole", [], 1, 0, False, True, id="down"),
        pytest.param("sole", [], 1, 1, False, False, id="ready"),
        pytest.param("sole", [], 1, 0, True, False, id="responds"),
        pytest.param("sole", [], 0, 0, False, False, id="stopped"),
        pytest.param("sole", ["alpha"], 1, 1, False, False, id="foreign-and-closed"),
        pytest.param("public", ["alpha"], 1, 1, False, True, id="foreign-and-public"),
        pytest.param("public", ["alpha"], 1, 1, True, False, id="foreign-and-responds"),
    ],
)
def test_a_node_is_down_if_it_should_respond_but_does_not(layout, operator, replicas, ready, responds, is_unreachable):
    model = lose(layout, "alpha/validator-1")
    model.scale("beta/member-beta-1", replicas, ready=ready)
    model.reports = {"beta/member-beta-1": {} if responds else None}
    assert map_copies(model.plan(operator=operator))["beta/member-beta-1"].is_unreachable is is_unreachable


def test_another_operators_fabric_node_is_never_expected_to_respond():
    model = lose("solo", "alpha/orderer1")
    model.reports = {"beta/peer0": None}
    assert not map_copies(model.plan(operator=["alpha"]), "main")["beta/peer0"].is_unreachable


def test_no_node_is_called_down_on_a_ledger_without_heights():
    model = lose("indy", "alpha/alpha-steward-1")
    model.height = None
    model.scale("beta/beta-steward-1", 1)
    assert not map_copies(model.plan())["beta/beta-steward-1"].is_unreachable


def test_an_orderer_that_responds_reports_its_leader_hashes_and_consenters():
    model = lose("raft", "alpha/orderer3")
    model.reports = {
        "alpha/orderer1": {"has_leader": True, "voters": 3, "hashes": {5: "aa"}},
        "alpha/orderer2": {"has_leader": False, "voters": 2},
    }
    copies = map_copies(model.plan(), "main")
    assert {name: (copy.has_leader, copy.is_outdated, copy.hashes) for name, copy in copies.items()} == {
        "alpha/orderer1": (True, False, ((5, "aa"),)),
        "alpha/orderer2": (False, True, ()),
        "alpha/orderer3": (None, None, ()),
        "beta/peer0": (None, None, ()),
    }


def test_a_node_is_stalled_if_its_newest_block_is_overdue():
    model = lose("sole", "alpha/validator-1")
    model.reports = {"beta/member-beta-1": {"block_age": 3600.0}, "gamma/member-gamma-1": {"block_age": 31.0}}
    assert [name for name, copy in map_copies(model.plan()).items() if copy.is_stalled] == ["beta/member-beta-1"]


@pytest.mark.parametrize(("block_age", "expected"), [(None, False), (30.0, False), (30.5, True)])
def test_without_a_block_period_only_the_lateness_and_the_clock_are_tolerated(block_age, expected):
    assert is_block_overdue(None, block_age) is expected


@pytest.mark.parametrize(
    ("replicas", "ready", "expected"),
    [(1, 1, (True, False)), (1, 0, (False, False)), (0, 0, (False, True)), (None, 0, (False, True))],
    ids=["ready", "down", "scaled-to-0", "uninstalled"],
)
def test_a_node_takes_part_or_is_stopped_whatever_its_neighbours_do(replicas, ready, expected):
    model = deploy_layout("halves")
    model.scale("alpha/validator-1", replicas, ready=ready)
    if replicas is None:
        model.uninstall("alpha/validator-1")
    running, step = model.plan().running, model.find_step("alpha/validator-1")
    assert (is_taking_part(running, step), is_stopped(running, step)) == expected


def test_each_orderer_is_joined_by_the_releases_of_its_own_organization():
    model = deploy_layout("fabric")
    joins = {step.id: ledger_copies.list_join_steps(model.steps, step) for step in select_releases(model.steps)}
    by_alpha = ["east/alpha-net/main", "east/alpha-net/side"]
    assert {node: [join.id for join in steps] for node, steps in joins.items() if steps} == {
        "east/alpha-net/orderer1": by_alpha,
        "east/alpha-net/orderer2": by_alpha,
        "west/gamma-net/orderer-gamma-1": ["west/gamma-net/main", "west/gamma-net/side"],
    }


def test_only_a_releases_own_completed_jobs_have_a_completion_time():
    model = deploy_layout("fabric")
    model.add_job("alpha/main", LATER)
    model.add_job("alpha/side")
    running = model.plan().running
    times = [
        ledger_copies.read_completion_times(running, model.find_step(name)) for name in ("alpha/main", "alpha/side")
    ]
    assert times == [{"channel-create-main": LATER}, {}]


@pytest.mark.parametrize(
    ("completed", "expected"),
    [
        pytest.param(DEPLOYED, [EMPTY, ("replaced", "starting", None)], id="one-join-is-older"),
        pytest.param(LATER, [None, None], id="both-joins-are-as-new"),
    ],
)
def test_without_marks_a_claim_that_is_newer_than_a_join_has_lost_that_channel(completed, expected):
    model = deploy_layout("fabric")
    model.remove_marks()
    model.stop_node("alpha/orderer2")
    model.replace_volume("alpha/orderer2")
    model.add_job("alpha/main", completed)
    model.add_job("alpha/side", LATER)
    proposal = model.plan()
    assert [summarize_copies(proposal, channel).get("alpha/orderer2") for channel in ("main", "side")] == expected


def test_a_running_orderer_on_a_new_volume_has_to_join_the_channels_that_it_does_not_report():
    model = deploy_layout("fabric")
    model.replace_volume("alpha/orderer2")
    model.reports = {"alpha/orderer2": {"channels": ["main"]}}
    proposal = model.plan()
    main, side = (map_copies(proposal, channel)["alpha/orderer2"] for channel in ("main", "side"))
    assert (summarize(main), main.needs_join) == (("replaced", "running", 9), False)
    assert (summarize(side), side.needs_join) == (EMPTY, True)


def test_an_adopted_release_joins_an_empty_orderer_with_an_outdated_block():
    proposal = change_former_steps(lose("fabric", "alpha/orderer2").plan(), {"east/alpha-net/side"}, decided=())
    copies = [(channel, *entry) for channel in ("main", "side") for entry in map_copies(proposal, channel).items()]
    assert [(channel, name) for channel, name, copy in copies if copy.is_outdated] == [("side", "alpha/orderer2")]


@pytest.mark.parametrize(
    "uninstalled",
    [["alpha/orderer1"], ["alpha/orderer2", "gamma/orderer-gamma-1"], []],
    ids=["the-founders-first", "another-organizations-first", "installed"],
)
def test_an_organizations_other_nodes_need_the_release_of_its_first_orderer(uninstalled):
    model = lose("fabric", "alpha/orderer1")
    model.uninstall(*uninstalled)
    copies = map_copies(model.plan(), "main")
    needed = {name: copy.dependents for name, copy in copies.items() if copy.dependents}
    assert list(needed) == uninstalled[-1:]
    for name, dependents in needed.items():
        assert model.find_step(name.partition("/")[0] + "/peer0").id in dependents


@pytest.mark.parametrize(
    ("consenters", "is_outdated"),
    [
        pytest.param(["orderer1", "orderer2", "orderer3"], False, id="current"),
        pytest.param(["orderer1", "orderer2"], True, id="fewer"),
        pytest.param(["orderer1", "orderer2", "renamed"], False, id="as-many-but-never-recorded"),
        pytest.param(None, None, id="unknown"),
    ],
)
def test_a_restored_orderers_files_name_its_consenters(consenters, is_outdated):
    model = deploy_layout("raft")
    model.restore_volume("alpha/orderer1", end_channel(5, consenters))
    assert map_copies(model.plan(), "main")["alpha/orderer1"].is_outdated is is_outdated


@pytest.mark.parametrize(("last", "is_outdated"), [("orderer3", True), ("orderer-beta-1", False)])
def test_a_former_set_of_consenters_is_outdated_even_if_it_was_as_large(last, is_outdated):
    model = deploy_layout("raft")
    model.network = make_network("raft", alpha=fabric(2, 0), beta=fabric(1, 1))
    model.deploy(model.network, allowed=("orderer3", "channel/main")).enforce()
    model.restore_volume("alpha/orderer1", end_channel(5, ["orderer1", "orderer2", last]))
    assert map_copies(model.plan(), "main")["alpha/orderer1"].is_outdated is is_outdated


def list_transfers(proposal):
    return [(each.source.name, each.target.name) for each in check_voter_starts(proposal).transfers]


def test_restored_orderers_get_the_newest_copy_among_them_and_never_a_peers():
    model = deploy_layout("raft")
    for node, block in zip((*ORDERERS, "beta/peer0"), (5, 7, 7, 6), strict=True):
        model.restore_volume(node, end_channel(block))
    proposal = model.plan()
    assert list_transfers(proposal) == [("alpha/orderer2", "alpha/orderer1")]
    assert [copy.block for copy in map_copies(proposal, "main").values()] == [7, 7, 7, 6]


def test_an_orderer_that_kept_its_volume_gives_no_copy():
    model = deploy_layout("raft")
    model.restore_volume("alpha/orderer1", end_channel(5))
    model.stop_node("alpha/orderer2", end_channel(9))
    assert list_transfers(model.plan()) == []


@pytest.mark.parametrize(
    ("layout", "changes", "validator", "is_copied"),
    [
        pytest.param("sole", {}, "alpha/validator-1", True, id="the-only-one"),
        pytest.param("sole", {"alpha": besu(4)}, "alpha/validator-1", True, id="once-the-only-one"),
        pytest.param("sole", {"alpha": besu(4)}, "alpha/validator-2", False, id="added-later"),
        pytest.param("besu", {}, "alpha/validator-1", False, id="never-alone"),
    ],
)
def test_only_a_validator_that_can_create_blocks_alone_gets_a_stopped_nodes_chain(
    layout, changes, validator, is_copied
):
    model = deploy_layout(layout, **changes)
    model.restore_volume(validator, end_chain(5))
    model.stop_node("gamma/member-gamma-1", end_chain(9))
    proposal = model.plan()
    assert list_transfers(proposal) == [("gamma/member-gamma-1", validator)] * is_copied
    assert [name for name, copy in map_copies(proposal).items() if copy.was_only_voter] == VALIDATORS[:1] * (
        layout == "sole"
    )


def test_a_restored_member_gives_its_chain_but_does_not_get_one():
    model = deploy_layout("sole")
    for node, block in {"alpha/validator-1": 5, "beta/member-beta-1": 7, "gamma/member-gamma-1": 6}.items():
        model.restore_volume(node, end_chain(block))
    assert list_transfers(model.plan()) == [("beta/member-beta-1", "alpha/validator-1")]


@pytest.mark.parametrize("is_installed", [True, False])
def test_a_validator_without_a_volume_gets_the_claim_that_its_stateful_set_would_create(is_installed):
    model = lose("sole", "alpha/validator-1")
    model.stop_node("beta/member-beta-1", end_chain(9))
    (template,) = model.list_sets("alpha/validator-1")[0].claim_templates
    if not is_installed:
        model.uninstall("alpha/validator-1")
    (transfer,) = check_voter_starts(model.plan()).transfers
    claim = transfer.target.new_claim
    assert (claim["metadata"]["name"], claim["spec"]) == ("data-besu-node-validator-1-0", dict(template.spec))
    assert transfer.target.storage_format == transfer.source.storage_format


def test_a_validator_whose_pod_may_create_a_claim_gets_none():
    model = lose("sole", "alpha/validator-1")
    model.scale("alpha/validator-1", 1)
    model.stop_node("beta/member-beta-1", end_chain(9))
    assert list_transfers(model.plan()) == []


def test_a_chain_with_private_state_is_never_copied():
    model = lose("tessera", "alpha/validator-1")
    model.stop_node("beta/member-beta-1", end_chain(9))
    assert list_transfers(model.plan()) == []


def list_stages(proposal):
    (verdict,) = check_voter_starts(proposal).verdicts
    return [[voter.node.release for voter in stage.voters] for stage in verdict.stages]


def test_two_empty_validators_are_a_quorum_of_a_set_that_a_growing_chain_may_have_had():
    grown = lose("sole", *VALIDATORS[1:3], alpha=besu(5))
    assert list_stages(grown.plan()) == [["validator-3"]]
    assert list_stages(lose("partner", VALIDATORS[1]).plan()) == []


def restore_founder():
    """Return a chain that has grown from one validator to four, and whose first validator is restored."""
    model = deploy_layout("sole", alpha=besu(4))
    model.restore_volume("alpha/validator-1", end_chain(5))
    return model


def is_founder_outdated(proposal):
    return map_copies(proposal)["alpha/validator-1"].is_outdated


def test_a_copy_from_a_node_that_a_complete_deployment_has_seen_has_todays_validators():
    model = restore_founder()
    model.stop_node("beta/member-beta-1", end_chain(9))
    proposal = model.plan()
    assert {name: copy.is_outdated for name, copy in map_copies(proposal).items() if copy.is_outdated is not None} == {
        "alpha/validator-1": False
    }
    assert is_founder_outdated(change_record(proposal, is_complete=False, completed=model.network)) is None


def test_a_copy_from_another_backup_may_have_former_validators():
    model = restore_founder()
    model.restore_volume("beta/member-beta-1", end_chain(7))
    assert is_founder_outdated(model.plan()) is None


def test_a_copy_to_another_validator_says_nothing_about_this_one():
    model = restore_founder()
    model.restore_volume("alpha/validator-2", end_chain(5))
    model.stop_node("beta/member-beta-1", end_chain(9))
    assert map_copies(model.plan())["alpha/validator-2"].is_outdated is None


@pytest.mark.parametrize(
    ("saved_changes", "taken", "expected"),
    [
        pytest.param({"alpha": besu(4)}, BACKUP, False, id="after-the-change"),
        pytest.param({"alpha": besu(4)}, LATER, None, id="records-from-another-backup"),
        pytest.param({}, BACKUP, None, id="before-the-change"),
    ],
)
def test_the_records_in_a_backup_date_its_volumes(saved_changes, taken, expected):
    model = restore_founder()
    model.restore_records("alpha", deploy_layout("sole", **saved_changes), taken)
    assert is_founder_outdated(model.plan()) is expected


def test_a_backup_from_an_unfinished_change_does_not_date_its_volumes():
    saved = deploy_layout("sole", alpha=besu(4))
    saved.begin(make_network("sole", alpha=besu(4), beta=besu(0, 2)))
    model = restore_founder()
    model.restore_records("alpha", saved)
    assert is_founder_outdated(model.plan()) is None


def test_a_backup_without_the_sets_of_validators_does_not_date_its_volumes():
    model = restore_founder()
    model.restore_records("alpha")
    record = model.objects["east"][founding_ref("trade")]
    model.put("alpha", record, data={key: text for key, text in record["data"].items() if key != "validator-sets.json"})
    assert is_founder_outdated(model.plan()) is None


def test_a_backup_from_before_the_validators_changed_and_changed_back_is_outdated():
    model = deploy_layout("sole", alpha=besu(4))
    saved = model.copy()
    for count in (5, 4):
        model.deploy(make_network("sole", alpha=besu(count)), allowed=("validator-5",)).enforce()
    model.restore_volume("alpha/validator-1", end_chain(5))
    model.restore_records("alpha", saved)
    assert is_founder_outdated(model.plan()) is None


def test_a_release_in_another_cluster_joins_no_orderer_with_the_same_name():
    model = deploy_layout("solo")
    elsewhere = replace(model.find_step("alpha/main"), cluster="north")
    assert ledger_copies.list_join_steps([elsewhere], model.find_step("alpha/orderer1")) == []


def test_a_backup_dates_only_a_volume_that_returns_to_a_chain_whose_validators_have_changed():
    unchanged = deploy_layout("besu")
    unchanged.restore_volume("alpha/validator-1", end_chain(5))
    unchanged.restore_records("alpha")
    assert is_founder_outdated(unchanged.plan()) is None
    stopped = restore_founder()
    stopped.restore_records("alpha")
    stopped.lose_volumes("beta/member-beta-1")
    assert is_founder_outdated(stopped.plan(left_alone=("alpha",))) is None


def test_the_last_block_of_a_restored_volume_that_stays_stopped_is_not_compared():
    model = deploy_layout("sole")
    model.restore_volume("alpha/validator-1", end_chain(5))
    model.restore_volume("beta/member-beta-1", end_chain(4))
    check_voter_starts(model.plan(left_alone=("beta",)))
    assert [query.hashed for query in model.queries] == [(("", 5),)]

"""Which nodes would download or resume a ledger, which nodes they are compared with, and what a difference leads to."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.recovery.forked_ledger import list_additions_to_forks
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError, Code
from tests.plan.decide.recovery.damaged_networks import (
    BACKUP,
    LATER,
    DamageModel,
    besu,
    change_former_steps,
    deploy_layout,
    end_chain,
    fabric,
    make_network,
)

VALIDATOR, BETA, GAMMA = "alpha/validator-1", "beta/member-beta-1", "gamma/member-gamma-1"
OTHER_BRANCH = {"hashes": {8: "aa", 9: "other"}}
SLOW = {"hashes": {}, "uncompared": "no block within 10 seconds", "has_timed_out": True}
FORBIDDEN = {"hashes": {}, "uncompared": "forbidden"}
MORE_MEMBERS = make_network("sole", beta=besu(0, 2))
FORK = f"the chain has forked: block 9 is the first that differs between {VALIDATOR} and {GAMMA}"


def report(layout="sole", **reports_by_node):
    """Return a network whose nodes agree up to block 9, except those with their own reports."""
    model = deploy_layout(layout)
    model.figures = {"hashes": {8: "aa", 9: "bb"}}
    model.reports = reports_by_node
    return model


def plan(model, *arguments, **options):
    return model.plan(*arguments, scope="execution", **options)


def summarize(proposal):
    return [(effect.code, str(effect)) for effect in list_additions_to_forks(proposal)]


def list_newcomers(proposal):
    return [effect.subject.partition(" would download")[0] for effect in list_additions_to_forks(proposal)]


def test_a_node_may_download_a_ledger_on_which_all_agree():
    assert summarize(plan(report(), MORE_MEMBERS)) == []


def test_a_fork_among_the_own_nodes_has_no_consent():
    (effect,) = list_additions_to_forks(plan(report(**{GAMMA: OTHER_BRANCH}), MORE_MEMBERS))
    assert (effect.action, effect.code, effect.consents) == ("add-node", "ledger-forked", set())
    assert (effect.cluster, effect.namespace, effect.organization) == ("south", "beta-bes", "beta")
    assert effect.subject == f"beta/member-beta-2 would download the ledger, but {FORK}."
    assert effect.remedy.text == "bevel-tui diagnose trade"


def test_a_fork_that_needs_another_operators_node_to_be_seen_can_be_accepted():
    proposal = plan(report(**{GAMMA: OTHER_BRANCH}), MORE_MEMBERS, operator=["beta"])
    (effect,) = list_additions_to_forks(proposal)
    assert (effect.code, effect.name, effect.consents) == ("fork-elsewhere", "foreign-fork", {"foreign-fork"})
    assert effect.subject == f"beta/member-beta-2 would download the ledger, but {FORK}."


def test_a_slow_node_does_not_count_as_agreeing():
    sentence = f"beta/member-beta-2 would download the ledger, but the blocks of {GAMMA} could not be compared (no block within 10 seconds)."
    assert summarize(plan(report(**{GAMMA: SLOW}), MORE_MEMBERS)) == [("ledger-uncompared", sentence)]


def warn(nodes):
    reason = f"The blocks of {nodes} could not be compared, so it is unknown whether all nodes have the same ledger."
    return "blocks-uncompared", reason


@pytest.mark.parametrize("figures", [FORBIDDEN, None], ids=["forbidden", "silent"])
def test_any_other_node_that_cannot_be_compared_causes_a_warning(figures):
    model = report(**{BETA: figures})
    assert summarize(plan(model, MORE_MEMBERS, operator=["alpha", "beta"])) == [warn(BETA)]
    assert summarize(plan(model, MORE_MEMBERS, operator=["beta"])) == [], "a single node has nothing to differ from"


def test_a_warning_omits_the_newcomers_and_the_nodes_of_other_channels():
    model = report("fabric", **dict.fromkeys(("alpha/orderer2", "beta/peer0", "gamma/peer0")))
    model.replace_volume("gamma/peer0")
    assert summarize(plan(model)) == [warn("alpha/orderer2 and beta/peer0"), warn("alpha/orderer2")]


@pytest.mark.parametrize("figures", [OTHER_BRANCH, SLOW, None], ids=["forked", "slow", "silent"])
@pytest.mark.parametrize("operator", [[], ["alpha", "beta"]], ids=["own", "foreign"])
def test_a_node_that_already_has_the_channel_downloads_nothing(figures, operator):
    model = report("solo", **{"gamma/peer0": figures})
    model.replace_volume("beta/peer0")
    assert summarize(plan(model, operator=operator)) == []


def test_no_node_is_asked_unless_one_would_download():
    model = report(**{GAMMA: OTHER_BRANCH})
    assert (summarize(plan(model)), model.queries) == ([], [])


def test_nothing_is_compared_for_a_mere_plan_or_without_a_former_ledger():
    model = report(**{GAMMA: OTHER_BRANCH})
    assert summarize(model.plan(MORE_MEMBERS)) == []
    assert summarize(replace(plan(model, MORE_MEMBERS), effects=(Effect(kind="found"),))) == []
    assert summarize(plan(DamageModel(MORE_MEMBERS))) == []
    assert summarize(plan(deploy_layout("corda"))) == []


def list_compared(model, proposal):
    list_additions_to_forks(proposal)
    return [(list(map(str, query.nodes)), list(map(str, query.others))) for query in model.queries]


def test_the_ready_own_nodes_are_compared_with_the_reachable_others():
    model = report()
    model.scale(VALIDATOR, 1)
    proposal = plan(model, MORE_MEMBERS, operator=["alpha", "beta"])
    assert list_compared(model, proposal) == [([BETA], [GAMMA])]


def test_the_nodes_of_a_silent_or_forgotten_cluster_are_not_asked():
    model = report()
    away = {"west": BevelError(Code.CLUSTER_UNREACHABLE, "It does not respond.")}
    silent = plan(model, MORE_MEMBERS, away=away, silent=frozenset(away))
    assert list_compared(model, silent) == [([VALIDATOR, BETA], [])]
    gone = change_former_steps(plan(model, MORE_MEMBERS, operator=["beta"]), {model.find_step(GAMMA).id}, is_gone=True)
    assert list_compared(model, gone) == [([BETA], [VALIDATOR])]


def test_a_single_running_node_is_not_asked():
    model = report()
    model.lose_volumes(BETA, GAMMA)
    assert list_compared(model, plan(model)) == []


@pytest.mark.parametrize(
    ("ready", "changes", "downloads"),
    [
        pytest.param(0, {}, False, id="down"),
        pytest.param(0, {"status": {"phase": "Pending"}}, True, id="pending"),
        pytest.param(0, {"metadata": {"deletionTimestamp": LATER}}, True, id="being-deleted"),
        pytest.param(0, {"metadata": {"annotations": {"bevel-tui.dev/restored": BACKUP}}}, True, id="restored"),
        pytest.param(1, {"metadata": {"deletionTimestamp": LATER}}, False, id="still-runs-on-it"),
        pytest.param(0, {"metadata": {"annotations": {}}}, False, id="has-downloaded-by-itself"),
    ],
)
def test_a_node_downloads_the_chain_unless_it_has_a_volume_of_its_own(ready, changes, downloads):
    model = report(**{GAMMA: OTHER_BRANCH, BETA: None})
    model.scale(BETA, 1, ready=ready)
    model.change_claims(BETA, **changes)
    assert list_newcomers(plan(model)) == [BETA] * downloads


@pytest.mark.parametrize(
    ("options", "newcomers"), [({}, [BETA]), ({"left_alone": ("beta",)}, []), ({"operator": ["alpha", "gamma"]}, [])]
)
def test_a_node_without_a_volume_only_downloads_if_the_run_starts_it(options, newcomers):
    model = report(**{GAMMA: OTHER_BRANCH, BETA: None})
    model.lose_volumes(BETA)
    model.uninstall(BETA)
    assert list_newcomers(plan(model, **options)) == newcomers


def fork_fabric(*silent):
    return report("fabric", **{"alpha/peer0": OTHER_BRANCH}, **dict.fromkeys(silent))


def test_a_new_peer_downloads_each_channel_of_its_organization():
    effects = summarize(plan(fork_fabric(), make_network("fabric", beta=fabric(0, 3), gamma=fabric(1, 2))))
    fork = "has forked: block 9 is the first that differs between alpha/orderer1 and alpha/peer0."
    assert effects == [
        ("ledger-forked", f"beta/peer2 and gamma/peer1 would download the ledger, but channel main {fork}"),
        ("ledger-forked", f"gamma/peer1 would download the ledger, but channel side {fork}"),
    ]


def test_a_new_channel_has_no_blocks_to_download():
    model = deploy_layout("solo")
    settings = make_network("fabric").platform
    proposal = plan(model)
    assert (
        list_compared(model, replace(proposal, network=model.network.model_copy(update={"platform": settings}))) == []
    )


@pytest.mark.parametrize(("has_marked_keys", "newcomers"), [(True, ["beta/peer1"]), (False, [])])
def test_a_peer_whose_claims_are_newer_than_its_keys_may_have_to_join_again(has_marked_keys, newcomers):
    model = fork_fabric("beta/peer1")
    model.replace_volume("beta/peer1")
    if not has_marked_keys:
        model.remove_marks("beta")
    assert list_newcomers(plan(model)) == newcomers


@pytest.mark.parametrize(("is_deleted", "newcomers"), [(True, ["beta/peer1"]), (False, [])])
def test_a_peer_needs_all_of_its_claims_but_only_one_mark(is_deleted, newcomers):
    model = fork_fabric("beta/peer1")
    model.stop_node("beta/peer1")
    model.replace_volume("beta/peer1", containing="couchdb")
    if is_deleted:
        model.lose_volumes("beta/peer1", containing="couchdb")
    assert list_newcomers(plan(model)) == newcomers


def stop_member(positions, layout="sole"):
    model = report(layout)
    model.stop_node(BETA, positions)
    return model


def list_resumed(proposal):
    return [effect.organization for effect in list_additions_to_forks(proposal) if effect.code == "stopped-on-fork"]


@pytest.mark.parametrize(
    ("block", "last_hash", "is_refused"),
    [
        pytest.param(8, "aa", False, id="behind"),
        pytest.param(9, "bb", False, id="level"),
        pytest.param(8, "other", True, id="shorter-branch"),
        pytest.param(10, "other", True, id="longer-branch"),
        pytest.param(8, "", False, id="hash-unread"),
        pytest.param(7, "other", False, id="hash-not-reported"),
    ],
)
def test_a_stopped_node_does_not_resume_with_a_block_that_the_voters_lack(block, last_hash, is_refused):
    assert list_resumed(plan(stop_member(end_chain(block, last_hash)))) == ["beta"] * is_refused


def test_a_refused_resumption_offers_to_empty_or_to_compare_the_node():
    model = stop_member(end_chain(8, "other"))
    (effect,) = list_additions_to_forks(plan(model))
    kubectl = "kubectl --context south -n beta-bes"
    assert (
        effect.subject
        == f"This run would also start {BETA}, whose volume ends at block 8, which the running voters do not have."
    )
    assert effect.remedy.text.splitlines() == [
        "To keep the running branch, keep the backup of that node, delete its claims, and deploy again:",
        f"  {kubectl} delete pvc data-besu-node-member-beta-1-0",
        "To compare the branches instead, start it (docs/recovery.md#the-ledger-has-forked):",
        f"  {kubectl} scale statefulset besu-node-member-beta-1 --replicas=1 && {kubectl} rollout status statefulset besu-node-member-beta-1",
    ]
    assert [(query.nodes, query.hashed) for query in model.queries] == [
        (("east/alpha-bes/validator-1", "west/gamma-bes/member-gamma-1"), (("", 8),))
    ]


@pytest.mark.parametrize(
    ("reports", "is_refused"),
    [
        pytest.param({VALIDATOR: None}, False, id="no-quorum-responds"),
        pytest.param({VALIDATOR: {"height": None}}, False, id="no-quorum-has-a-height"),
        pytest.param({GAMMA: {"height": 10}}, False, id="a-member-has-reached-it"),
        pytest.param({GAMMA: None}, True, id="only-a-member-is-silent"),
    ],
)
def test_a_higher_block_is_only_a_fork_while_a_quorum_runs_without_it(reports, is_refused):
    model = stop_member(end_chain(10))
    model.reports = reports
    assert list_resumed(plan(model)) == ["beta"] * is_refused


@pytest.mark.parametrize(("silent", "resumed"), [([], ["beta"]), (["alpha/orderer1", "alpha/orderer2"], [])])
def test_running_peers_are_no_quorum_for_a_channel(silent, resumed):
    model = report("fabric", **dict.fromkeys(silent))
    model.stop_node("beta/peer1", {"main": ChainPosition(12)})
    assert list_resumed(plan(model)) == resumed


def test_a_node_that_stays_stopped_may_be_on_another_branch():
    model = stop_member(end_chain(8, "other"))
    assert list_resumed(plan(model, left_alone=("beta",))) == []
    assert list_resumed(plan(model, make_network("sole", beta=besu(1, 0)))) == []


def test_one_claim_with_a_last_block_is_enough_for_a_comparison():
    model = report("fabric")
    model.stop_node("beta/peer1", {"main": ChainPosition(9, "other")})
    model.replace_volume("beta/peer1", containing="couchdb")
    assert list_resumed(plan(model)) == ["beta"]


def test_a_stopped_node_is_only_compared_after_block_0_and_with_running_nodes():
    at_genesis, all_stopped = stop_member(end_chain(0, "other")), stop_member(end_chain(8, "other"))
    all_stopped.stop_node(VALIDATOR)
    all_stopped.stop_node(GAMMA)
    for model in (at_genesis, all_stopped):
        assert (summarize(plan(model)), model.queries) == ([], [])


def test_a_restored_volume_is_left_to_the_start_rules():
    model = report()
    model.restore_volume(BETA, end_chain(8, "other"))
    assert summarize(plan(model)) == []


def test_a_last_block_that_was_not_final_shows_no_fork():
    assert summarize(plan(stop_member(end_chain(8, "other"), "clique"))) == []


@pytest.mark.parametrize(
    ("figures", "codes"), [(OTHER_BRANCH, ["ledger-forked"]), (FORBIDDEN, ["blocks-uncompared", "stopped-on-fork"])]
)
def test_a_resumption_is_only_examined_if_no_download_is_refused(figures, codes):
    model = stop_member(end_chain(8, "other"))
    model.reports = {GAMMA: figures}
    assert [code for code, _ in summarize(plan(model, MORE_MEMBERS))] == codes

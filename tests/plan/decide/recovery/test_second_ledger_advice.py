"""The refusals and warnings that follow from the verdicts of `start_rules`, with their whole advice.

Users follow this advice during an outage, and it has them delete claims. So it must name the right nodes in the right order.
"""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.recovery import second_ledger
from bevel_tui.records.effects import GENESIS, Effect
from tests.plan.decide.recovery.damaged_networks import (
    BACKUP,
    CLUSTERS,
    LATER,
    besu,
    deploy_layout,
    end_chain,
    end_channel,
    fabric,
    make_network,
)

OLDER = "older-volume"
ORDERER = "alpha/orderer1"
VALIDATOR = "alpha/validator-1"
PEERS = ["beta/peer0", "gamma/peer0"]
MEMBERS = ["beta/member-beta-1", "gamma/member-gamma-1"]
THREE = ["orderer1", "orderer2", "orderer3"]
SEE_STEPS = "See docs/recovery.md#if-the-recovery-stops for the steps."
SEE_COPYING = "If bevel-tui cannot copy the newest blocks, see docs/recovery.md#copy-the-chain-manually."
READ_CONSENTERS = "Run the restore again, which reads the consenters in the restored volumes."
READ_HEIGHTS = "Run the restore again, which reads the heights of the restored volumes."
THEN_DELETE = "Only when you have verified that copy, delete all of their claims:"
NEW_LEDGER = (Effect(kind="found"),)


def locate(model, node):
    organization = node.partition("/")[0]
    return f"kubectl --context {CLUSTERS[organization]} -n {model.find_namespace(organization)}"


def save(model, *nodes):
    """The lines that stop the nodes, unless they are stopped, and save their volumes."""
    lines = []
    for node in nodes:
        organization, release = node.split("/")
        running = " ".join(workload.name for workload in model.list_sets(node) if workload.replicas)
        if running:
            lines.append(f"  {locate(model, node)} scale --replicas=0 statefulset {running}")
        lines.append(
            f"  bevel-tui backup trade --context {CLUSTERS[organization]} --as {organization} --release {release} "
            "--volumes copy --folder saved --to PUBLIC-KEY"
        )
    return lines


def delete(model, *nodes):
    return [
        f"  {locate(model, node)} delete pvc {' '.join(one.name for one in model.list_claims(node))}" for node in nodes
    ]


def clear_new_volume(model, node):
    heading = (
        f"The new volume of {node} is never overwritten. Unless you copied the chain into it, first save and delete it:"
    )
    return [heading, *save(model, node), *delete(model, node)]


def keep_blocks(model, node):
    heading = (
        f"To keep the blocks of {node}, stop and save it. If the ledger cannot spare that node, writes pause until the "
        "next deployment has copied its blocks to the validator:"
    )
    return [heading, *save(model, node)]


def read_heights(model, node):
    return [f"Stop and save {node}, which also reads the heights, then deploy again:", *save(model, node)]


def await_response(node):
    return (
        f"Deploy again when `bevel-tui status` gets a response from {node}. You need permission for pods/portforward."
    )


def describe(effect):
    """Return the code, the only consent, the sentence and the lines of advice."""
    assert effect.consents == {effect.name} - {""}
    return effect.code, effect.name, effect.subject, effect.remedy.text.strip("\n").splitlines()


def describe_refusal(model, **options):
    (effect,) = second_ledger.list_new_ledgers(model.plan(**options))
    return describe(effect)


def restore(layout, node, positions, **changes):
    model = deploy_layout(layout, **changes)
    model.restore_volume(node, positions)
    return model


def restore_only_orderer():
    return restore("solo", ORDERER, end_channel(5, ["orderer1"]))


def lose(layout, *nodes, **changes):
    model = deploy_layout(layout, **changes)
    model.lose_volumes(*nodes)
    return model


BEHIND_PEERS = (
    "alpha/orderer1 would continue channel main from block 5, but beta/peer0 in cluster south has block 9 and "
    "gamma/peer0 in cluster west has block 9."
)


def test_peers_that_are_ahead_are_saved_before_their_claims_are_deleted():
    model = restore_only_orderer()
    advice = [*save(model, *PEERS), THEN_DELETE, *delete(model, *PEERS)]
    assert describe_refusal(model) == ("peer-ahead", "", BEHIND_PEERS, advice)


def test_no_command_is_offered_for_another_operators_peer():
    model = restore_only_orderer()
    ask = "  This run does not manage {}. Ask their operators, or deploy without --as if they are yours."
    assert describe_refusal(model, operator=["alpha"])[3] == [ask.format("beta/peer0 and gamma/peer0")]
    advice = [*save(model, PEERS[0]), ask.format(PEERS[1]), THEN_DELETE, *delete(model, PEERS[0])]
    assert describe_refusal(model, operator=["alpha", "beta"])[3] == advice


@pytest.mark.parametrize(("kubeconfig", "option"), [(None, ""), ("my config", " --kubeconfig 'my config'")])
def test_a_refusal_is_located_at_the_first_returning_voter(kubeconfig, option):
    model = restore_only_orderer()
    model.kubeconfig = kubeconfig
    (effect,) = second_ledger.list_new_ledgers(model.plan())
    assert (effect.action, effect.cluster, effect.namespace, effect.organization) == (
        "begin-ledger",
        "east",
        "alpha-net",
        "alpha",
    )
    assert effect.words == {"context": "east", "kubeconfig": option}
    assert f"--context south{option} --as beta" in effect.remedy.text


def test_a_silent_orderer_may_have_the_blocks_that_the_peers_have():
    model = restore("raft", ORDERER, end_channel(5, THREE))
    model.reports = {"alpha/orderer2": {"height": 5, "has_leader": False}, "alpha/orderer3": None}
    assert describe_refusal(model)[:3] == (
        "peer-ahead",
        "",
        "alpha/orderer1 would continue channel main from block 5, but beta/peer0 in cluster south has block 9. "
        "First try to bring back alpha/orderer3, which may have those blocks.",
    )


def test_a_silent_orderer_that_may_follow_a_leader_is_a_holder_of_unknown_height():
    model = restore("raft", ORDERER, end_channel(5, THREE))
    model.reports = {"alpha/orderer2": {"height": 5}, "alpha/orderer3": None}
    assert describe_refusal(model) == (
        "unknown-height",
        OLDER,
        "alpha/orderer1 would continue channel main from block 5, but beta/peer0 in cluster south has block 9 and "
        "alpha/orderer3 may be ahead (its height cannot be read).",
        [await_response("alpha/orderer3"), *read_heights(model, "alpha/orderer3"), SEE_STEPS],
    )


def test_an_orderer_on_a_new_volume_is_not_worth_bringing_back():
    model = restore("raft", ORDERER, end_channel(5, THREE))
    model.restore_volume("alpha/orderer2", end_channel(5, THREE))
    model.change_claims("alpha/orderer3", metadata={"annotations": {"bevel-tui.dev/restored": BACKUP}})
    model.reports = {"alpha/orderer3": None}
    assert describe_refusal(model)[2] == (
        "alpha/orderer1 and alpha/orderer2 would continue channel main from block 5, but beta/peer0 in cluster south has block 9."
    )


def test_a_stopped_peer_of_unknown_height_is_saved_to_read_it():
    model = restore("solo", ORDERER, end_channel(9))
    model.stop_node("beta/peer0")
    assert describe_refusal(model) == (
        "unknown-height",
        OLDER,
        "alpha/orderer1 would continue channel main from block 9, but beta/peer0 may be ahead (it is not running).",
        [*read_heights(model, "beta/peer0"), READ_CONSENTERS, SEE_STEPS],
    )


def test_another_operator_is_asked_for_the_height_of_a_silent_peer():
    model = restore("solo", ORDERER, end_channel(9, ["orderer1"]))
    model.reports = {"beta/peer0": None}
    advice = ["Ask the operators of beta/peer0 whether they have blocks after block 9.", SEE_STEPS]
    assert describe_refusal(model, operator=["alpha"])[3] == advice


def test_a_peer_that_stays_stopped_with_newer_blocks_needs_consent():
    model = restore("solo", ORDERER, end_channel(9, ["orderer1"]))
    model.stop_node("beta/peer0", end_channel(12))
    assert describe_refusal(model, left_alone=("beta",)) == (
        "holder-ahead",
        OLDER,
        "alpha/orderer1 would continue channel main from block 9, but beta/peer0 in cluster south has block 12.",
        [*read_heights(model, "beta/peer0"), SEE_STEPS],
    )


def test_an_unread_backup_is_read_by_another_restore_and_not_by_saving_it():
    model = restore("solo", ORDERER, end_channel(9))
    model.restore_volume("beta/peer0", taken=LATER)
    assert describe_refusal(model)[::3] == ("unknown-height", [READ_HEIGHTS, SEE_STEPS])


def test_only_the_first_holders_are_named():
    def name_holders(peers):
        model = deploy_layout("solo", beta=fabric(0, peers))
        model.restore_volume(ORDERER, end_channel(5))
        return describe_refusal(model)[2].partition(", but ")[2]

    first = [f"beta/peer{number} in cluster south has block 9" for number in range(4)]
    assert name_holders(3) == f"{', '.join(first[:3])} and gamma/peer0 in cluster west has block 9."
    assert name_holders(4) == f"{', '.join(first)} and 1 more may be ahead."


@pytest.mark.parametrize("has_claim", [False, True])
def test_empty_orderers_cannot_get_the_blocks_of_the_peers(has_claim):
    model = deploy_layout("solo")
    if has_claim:
        model.replace_volume(ORDERER, status={"phase": "Pending"})
    else:
        model.lose_volumes(ORDERER)
    assert describe_refusal(model, operator=["alpha", "beta"]) == (
        "empty-quorum",
        GENESIS,
        "alpha/orderer1 would start channel main from block 0 with an empty volume, but beta/peer0 in cluster south has "
        "block 9 and gamma/peer0 in cluster west has block 9.",
        [
            *(clear_new_volume(model, ORDERER) if has_claim else ()),
            "Orderers cannot fetch blocks from peers. Save the blocks of beta/peer0:",
            *save(model, "beta/peer0"),
            "Ask the operators of gamma/peer0 to stop those nodes and save their volumes.",
            SEE_STEPS,
        ],
    )


@pytest.mark.parametrize(
    ("node", "positions", "code", "subject"),
    [
        pytest.param(
            "beta/peer0",
            end_channel(12),
            "other-branch",
            "The restored volume of beta/peer0 ends at block 12, which is not part of channel main as its voters have it, up to block 9.",
            id="other-branch",
        ),
        pytest.param(
            ORDERER,
            end_channel(5, ["orderer1"]),
            "outdated-volume",
            "The consenters of channel main have changed since the backup of alpha/orderer1.",
            id="outdated",
        ),
        pytest.param(
            ORDERER,
            end_channel(5, THREE, tear=("0.wal", 64)),
            "torn-log",
            "The Raft log of channel main is damaged in the backup of alpha/orderer1.",
            id="torn",
        ),
    ],
)
def test_a_restored_volume_that_cannot_work_has_to_be_deleted(node, positions, code, subject):
    model = restore("raft", node, positions)
    assert describe_refusal(model) == (code, "", subject, delete(model, node))


def test_unread_orderers_may_have_different_logs():
    model = deploy_layout("raft")
    for name in THREE:
        model.restore_volume(f"alpha/{name}")
    subject = "alpha/orderer1, alpha/orderer2 and alpha/orderer3 may have different copies of channel main."
    assert describe_refusal(model) == ("unequal-copies", "", subject, [READ_HEIGHTS, SEE_STEPS])


@pytest.mark.parametrize("operator", [[], ["alpha"]])
def test_the_holders_are_left_alone_if_a_restored_orderer_may_follow_former_consenters(operator):
    model = restore("solo", ORDERER, end_channel(5), alpha=fabric(3, 0))
    code, consent, subject, advice = describe_refusal(model, operator=operator)
    assert (code, consent, advice) == ("former-quorum", OLDER, [READ_CONSENTERS, SEE_STEPS])
    assert subject.partition(", but ")[0] == (
        "alpha/orderer1 may continue channel main under its former voters, without the ones that were added later"
    )


def test_a_first_orderer_that_cannot_wait_for_the_others_is_emptied():
    model = restore("raft", ORDERER, end_channel(5, THREE))
    model.uninstall(ORDERER)
    model.stop_node("alpha/orderer2")
    model.stop_node("alpha/orderer3")
    others = ["alpha/orderer2", "alpha/orderer3"]
    assert describe_refusal(model)[::3] == (
        "unknown-height",
        [
            "Stop and save alpha/orderer2 and alpha/orderer3, which also reads the heights, then deploy again:",
            *save(model, *others),
            "alpha/orderer1 has to start first. With an empty volume, it can wait for the other orderers:",
            *delete(model, ORDERER),
            SEE_STEPS,
        ],
    )


AHEAD = "beta/member-beta-1 in cluster south has block 9 and gamma/member-gamma-1 in cluster west has block 9."


def test_one_member_is_enough_to_keep_the_chain_of_an_empty_validator():
    model = lose("sole", VALIDATOR)
    assert describe_refusal(model) == (
        "empty-quorum",
        GENESIS,
        f"alpha/validator-1 would start the ledger from block 0 with an empty volume, but {AHEAD}",
        [*keep_blocks(model, MEMBERS[0]), SEE_COPYING],
    )


def test_a_restored_validator_keeps_its_volume_because_the_chain_is_copied_into_it():
    model = restore("sole", VALIDATOR, end_chain(5))
    assert describe_refusal(model) == (
        "holder-ahead",
        OLDER,
        f"alpha/validator-1 would continue the ledger from block 5, but {AHEAD}",
        [*keep_blocks(model, MEMBERS[0]), SEE_COPYING],
    )


def test_a_validators_new_volume_of_unknown_height_is_in_the_way_of_a_copy():
    model = deploy_layout("sole")
    model.stop_node(VALIDATOR)
    model.replace_volume(VALIDATOR)
    assert describe_refusal(model, operator=["alpha"])[2:] == (
        f"alpha/validator-1 would continue the ledger from an unknown block, but {AHEAD}",
        [
            *clear_new_volume(model, VALIDATOR),
            "Ask the operators of beta/member-beta-1 and gamma/member-gamma-1 to stop those nodes and save their volumes.",
            SEE_COPYING,
        ],
    )


def test_a_former_sole_validator_gets_a_members_chain_so_that_no_validator_has_to_stop():
    model = lose("sole", VALIDATOR, alpha=besu(4))
    code, consent, subject, advice = describe_refusal(model)
    assert (code, consent, advice) == ("former-quorum", OLDER, [*keep_blocks(model, MEMBERS[0]), SEE_COPYING])
    assert subject.startswith("alpha/validator-1 would start the ledger from block 0 with an empty volume, but ")
    assert subject.endswith(
        "1 more may be ahead. alpha/validator-1 may once have been the only validator, so it can create blocks before it has caught up."
    )
    assert describe_refusal(model, operator=["alpha"])[3][:3] == keep_blocks(model, "alpha/validator-2")


def test_a_former_sole_validator_beside_a_silent_one_first_needs_that_ones_height():
    model = lose("sole", VALIDATOR, alpha=besu(4))
    model.reports = dict.fromkeys(("alpha/validator-2", "alpha/validator-3"))
    model.reports |= {"beta/member-beta-1": None}
    code, _, _, advice = describe_refusal(model)
    assert (code, advice) == (
        "unknown-height",
        [await_response("alpha/validator-2"), *keep_blocks(model, "alpha/validator-2"), SEE_COPYING],
    )


ALL_VALIDATORS = [f"alpha/validator-{number}" for number in (1, 2, 3, 4)]


def test_a_partner_may_be_ahead_of_what_empty_validators_can_download():
    model = lose("partner", *ALL_VALIDATORS)
    model.create("alpha", "PersistentVolumeClaim", "data-besu-node-validator-1-0", status={"phase": "Pending"})
    assert describe_refusal(model) == (
        "unknown-height",
        OLDER,
        "alpha/validator-1, alpha/validator-2, alpha/validator-3 and alpha/validator-4 would download the ledger up to "
        "block 9, but partner bank may be ahead (it cannot be queried).",
        ["Ask the operators of partner bank whether they have blocks after block 9.", SEE_STEPS],
    )


def test_a_ledger_without_heights_refers_to_the_logs():
    model = lose("indy", *(f"alpha/alpha-steward-{number}" for number in (1, 2, 3)))
    model.height = None
    advice = ["Check in the logs of beta/beta-steward-1 whether they have newer blocks, and back up their volumes."]
    assert describe_refusal(model)[::3] == ("unknown-height", advice)


def test_a_safe_start_and_a_new_ledger_are_not_refused():
    assert second_ledger.list_new_ledgers(lose("besu", VALIDATOR).plan()) == []
    for allowed in ((), (GENESIS,)):
        proposal = lose("sole", VALIDATOR).plan(allowed=allowed)
        assert second_ledger.list_new_ledgers(replace(proposal, effects=NEW_LEDGER)) == []


@pytest.mark.parametrize(("allowed", "danger"), [((), None), ((OLDER,), "unknown-height")])
def test_a_consent_to_older_volumes_replaces_the_wait_for_a_new_block(allowed, danger):
    model = lose("besu", "beta/validator-beta-1")
    model.reports = dict.fromkeys(ALL_VALIDATORS)
    (verdict,) = second_ledger.find_voter_starts(model.plan(operator=["beta"], allowed=allowed)).verdicts
    assert verdict.danger == danger


def copy_from_member():
    model = lose("sole", VALIDATOR)
    model.stop_node(MEMBERS[0], end_chain(9))
    return model


@pytest.mark.parametrize(
    ("prepare", "allowed", "has_verdicts"),
    [
        pytest.param(lambda: lose("sole", VALIDATOR), (GENESIS,), False, id="chain-given-up"),
        pytest.param(lambda: lose("besu", VALIDATOR), (GENESIS,), False, id="no-danger"),
        pytest.param(lambda: lose("besu", VALIDATOR), (), True, id="no-consent"),
        pytest.param(copy_from_member, (GENESIS,), True, id="chain-can-be-copied"),
        pytest.param(lambda: lose("solo", ORDERER), (GENESIS,), True, id="orderers"),
        pytest.param(lambda: restore("sole", VALIDATOR, end_chain(5)), (GENESIS,), True, id="another-danger"),
        pytest.param(lambda: restore("sole", VALIDATOR, end_chain(5)), (GENESIS, OLDER), False, id="both-consents"),
    ],
)
def test_validators_only_start_at_once_if_the_user_gives_up_a_chain_that_cannot_be_kept(prepare, allowed, has_verdicts):
    assert bool(second_ledger.find_voter_starts(prepare().plan(allowed=allowed)).verdicts) == has_verdicts


@pytest.mark.parametrize("operator", [["alpha"], ["alpha", "beta"], ["alpha", "beta", "gamma"]], ids="-".join)
def test_the_nodes_that_keep_a_chain_that_is_given_up_have_to_be_emptied(operator):
    model = lose("sole", VALIDATOR)
    own, foreign = MEMBERS[: len(operator) - 1], MEMBERS[len(operator) - 1 :]
    advice = []
    if own:
        advice += [f"Otherwise, stop and save {' and '.join(own)}:", *save(model, *own)]
        advice += [
            "Only when you have verified that copy, delete the claims, and repeat this command:",
            *delete(model, *own),
        ]
    if foreign:
        advice.append(f"Ask the operators of {' and '.join(foreign)} to stop and save those nodes, and to empty them.")
    subject = f"The validators would begin again at block 0, but {' and '.join(MEMBERS)} may keep the former chain."
    assert describe_refusal(model, operator=operator, allowed=(GENESIS,)) == ("chain-survives", OLDER, subject, advice)


@pytest.mark.parametrize(
    ("layout", "lost", "reports", "survivors"),
    [
        pytest.param("sole", [VALIDATOR, MEMBERS[0]], {MEMBERS[1]: {"height": 0}}, None, id="no-node-has-a-block"),
        pytest.param("sole", [VALIDATOR, MEMBERS[0]], {}, MEMBERS[1], id="one-member"),
        pytest.param("halves", ALL_VALIDATORS[:2], {}, None, id="too-few-for-a-quorum"),
        pytest.param(
            "halves",
            [*ALL_VALIDATORS[:2], "beta/validator-beta-1", MEMBERS[1]],
            {},
            "beta/validator-beta-2",
            id="just-a-quorum",
        ),
    ],
)
def test_a_chain_only_survives_beside_a_quorum_of_empty_validators(layout, lost, reports, survivors):
    model = lose(layout, *lost)
    model.reports = reports
    subjects = [effect.subject for effect in second_ledger.list_new_ledgers(model.plan(allowed=(GENESIS,)))]
    expected = f"The validators would begin again at block 0, but {survivors} may keep the former chain."
    assert subjects == ([expected] if survivors else [])


def test_a_restored_validator_does_not_begin_again_at_block_0():
    assert second_ledger.list_new_ledgers(restore("sole", VALIDATOR, end_chain(5)).plan(allowed=(GENESIS, OLDER))) == []


def test_a_channel_is_only_lost_if_its_orderers_are_empty():
    models = [lose("solo", ORDERER), restore_only_orderer(), lose("sole", VALIDATOR)]
    codes = [[effect.code for effect in second_ledger.list_lost_channels(model.plan())] for model in models]
    assert codes == [["empty-quorum"], [], []]


def announce(proposal):
    effects = second_ledger.announce_starts(proposal, second_ledger.find_voter_starts(proposal))
    return [(effect.code, effect.kind, effect.subject, effect.reason) for effect in effects]


def test_a_copy_between_volumes_is_announced():
    sentence = "Before alpha/validator-1 starts, it gets the newer copy from beta/member-beta-1, which ends at block 9"
    assert announce(copy_from_member().plan()) == [("blocks-copied", "note", "validator-1", sentence)]


def test_an_accepted_danger_is_announced():
    sentence = (
        "the ledger may continue without the newer blocks of beta/member-beta-1 and gamma/member-gamma-1. "
        "A node that has such blocks cannot follow the ledger (docs/recovery.md#unknown-heights)"
    )
    proposal = restore("sole", VALIDATOR, end_chain(5)).plan(allowed=(OLDER,))
    assert announce(proposal) == [(OLDER, "warning", "the ledger", sentence)]


@pytest.mark.parametrize(
    ("has_records", "undone"), [(True, " and the removal of gamma"), (False, "")], ids=["saved-preset", "no-preset"]
)
def test_a_rewind_names_what_has_changed_since_the_preset_in_the_backup(has_records, undone):
    model = restore("solo", ORDERER, end_channel(9, ["orderer1"]))
    if not has_records:
        model.delete_records("east")
    proposal = replace(model.plan(), network=make_network("solo", gamma=None))
    sentence = f"channel main continues from the backup of {BACKUP}, without any later transactions{undone}"
    assert announce(proposal) == [("ledger-rewinds", "warning", "channel main", sentence)]


def test_a_restore_needs_the_claims_out_of_its_way():
    model = lose("sole", MEMBERS[1])
    proposal = model.plan()
    advice = [second_ledger.advise_replacement(proposal, model.find_step(node)).text.splitlines() for node in MEMBERS]
    heading = "A restore never overwrites a claim, so first save and delete those of member-beta-1:"
    assert advice == [["", heading, *save(model, MEMBERS[0]), *delete(model, MEMBERS[0])], []]


def test_a_node_that_holds_a_deleted_claim_must_not_be_stopped():
    model = deploy_layout("sole")
    (claim,) = model.list_claims(MEMBERS[0])
    model.change_claims(MEMBERS[0], metadata={"deletionTimestamp": LATER}, spec={"volumeName": "disk"})
    model.put("beta", {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}})
    pod = "besu-node-member-beta-1-0"
    spec = {"nodeName": "machine", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": claim.name}}]}
    model.create("beta", "Pod", pod, metadata={"labels": {"statefulset.kubernetes.io/pod-name": pod}}, spec=spec)
    assert second_ledger.advise_replacement(model.plan(), model.find_step(MEMBERS[0])).text == (
        "\n  Do not stop these nodes yet, because that would delete volumes whose claims are being deleted. "
        "First run the fix from: bevel-tui status trade --context south"
    )


def test_one_returning_validator_of_unknown_height_makes_the_block_unknown():
    model = lose("partner", *ALL_VALIDATORS[1:])
    model.restore_volume(VALIDATOR)
    start = describe_refusal(model)[2].partition(", but ")[0]
    assert start.endswith("alpha/validator-4 would continue the ledger from an unknown block")


def test_a_restored_founder_may_continue_without_the_validators_that_were_added():
    model = restore("sole", VALIDATOR, end_chain(5), alpha=besu(4))
    assert describe_refusal(model)[2].startswith("alpha/validator-1 may continue the ledger under its former voters")

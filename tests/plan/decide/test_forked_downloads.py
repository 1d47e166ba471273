"""No node downloads a ledger whose running nodes differ. Only another operator's fork can be accepted."""

from collections import ChainMap
from dataclasses import replace

import pytest

from bevel_tui.network.model import Network
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.recovery.forked_ledger import list_additions_to_forks
from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.observed.questions import ComparedBlocks
from bevel_tui.reachability.ledger_facts import UNNAMED
from tests.laws.cluster_model import plan_network
from tests.plan.decide.move_model import deploy_layout

READY = {"replicas": 1, "readyReplicas": 1, "updatedReplicas": 1, "availableReplicas": 1}


def add_member(network):
    document = network.model_dump(by_alias=True, exclude_unset=True)
    document["organizations"][1]["besu"]["members"] += 1
    return Network.model_validate(document)


class ForkedAnswers(ChainMap):
    """The model's answers, in which the nodes of the organization `forked` have another block 7."""

    forked = None

    def __getitem__(self, question):
        if not isinstance(question, ComparedBlocks):
            return super().__getitem__(question)
        return {"": {node: self._report_blocks(node) for node in (*question.nodes, *question.others)}}

    def _report_blocks(self, node):
        last_hash = "other" if node.organization == self.forked else "newest"
        return replace(UNNAMED, height=7, hashes={0: "genesis", 6: "common", 7: last_hash})


def list_refusals(forked, operators, allowed=()):
    """Propose a second member for bank, with access to the clusters of the `operators` only."""
    model = deploy_layout("member")
    for context in ("east", "old"):
        for node in model.list_objects(context, "StatefulSet"):
            model.put(context, {**node, "spec": {"replicas": 1}, "status": READY})
    network = seen_by(add_member(model.network), operators)
    names = [organization.cluster for organization in network.organizations if organization.managed]
    clusters = {name: ObservedCluster(network.cluster(name).context) for name in names}
    command = Command("deploy", planner=plan_network)
    proposal = model.evaluate(lambda running: decide(network, running, command), network, clusters)

    answers = ForkedAnswers(proposal.running.answers)
    answers.forked = forked
    running = replace(proposal.running, answers=answers)
    # a command that only plans compares no blocks
    effects = list_additions_to_forks(replace(proposal, running=running, command=replace(command, scope="execution")))
    additions = [effect for effect in effects if effect.action == "add-node"]
    return [refusal.effect.code for refusal in loss_gate.evaluate(additions, allowed)]


@pytest.mark.parametrize("operators", [("mint", "bank"), ("bank",)])
def test_a_node_is_added_while_all_nodes_agree(operators):
    assert list_refusals(None, operators) == []


def test_no_consent_adds_a_node_while_the_own_nodes_differ():
    assert list_refusals("bank", ("mint", "bank"), allowed=("foreign-fork",)) == ["ledger-forked"]


def test_a_fork_that_only_another_operators_nodes_reveal_needs_consent():
    assert list_refusals("bank", ("bank",)) == ["fork-elsewhere"]
    assert list_refusals("bank", ("bank",), allowed=("foreign-fork",)) == []

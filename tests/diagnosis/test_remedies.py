"""Remedies: what their commands do, and that none that is proposed destroys anything."""

from __future__ import annotations

import re
from itertools import permutations

import pytest

from bevel_tui.diagnosis.knowledge.entries import load_table
from bevel_tui.diagnosis.rules.log_patterns import list_log_entries
from bevel_tui.records.advised_record import parse_command
from bevel_tui.records.commands import CommandAccess, CommandEffect, bevel_tui_command, build_rollback, kubectl
from bevel_tui.records.remedy import Basis, Remedy, choose_remedy
from tests.diagnosis.known_findings import list_known_findings, shares_findings

#: words of a remedy that lose something; then it must say what
LOSES = re.compile(
    r"delete (?:(?:the|its) (?:claim|volume|secret)|volumes|it: )|purge|by force|force the deletion", re.IGNORECASE
)


@pytest.mark.parametrize(
    ("command", "does"),
    [
        ("kubectl --context east api-resources", "reads"),
        ("kubectl --context east -n org get pods -o wide", "reads"),
        ("kubectl --context east -n org rollout status deployment a --timeout=1s", "reads"),
        ("kubectl --context east -n org delete pod node-0", "restarts"),
        ("kubectl --context east -n org delete pod node-0 --force --grace-period=0", "destroys"),
        ("kubectl --kubeconfig 'my files/k' --context east -n org delete pvc data-node-0", "destroys"),
        ("kubectl --context east delete namespace org", "destroys"),
        ("kubectl --context east -n org scale deployment a --replicas=1", "changes"),
        ("helm --kube-context east -n org status peer0", "reads"),
        ("helm --kube-context east -n org rollback peer0 2 && kubectl -n org delete pod a", "changes"),
        ("(kubectl --context east -n org delete pvc a || kubectl get pods) && helm list", "destroys"),
        ("kubectl get configmap x -o 'jsonpath={.data.a}' > net.yaml && bevel-tui --preset net.yaml", "changes"),
        ("bevel-tui destroy --preset net.yaml --purge-data", "destroys"),
        ("curl -sS https://vault.example.com/v1/sys/health", "reads"),
    ],
)
def test_a_command_has_the_gravest_effect_of_its_parts(command: str, does: CommandEffect) -> None:
    parsed = parse_command(command)
    assert (parsed.effect, parsed.render()) == (does, command)


def test_a_chain_is_rendered_for_its_cluster() -> None:
    chain = build_rollback("peer0", "org", 2).and_then(bevel_tui_command("trade"))
    rollback = "helm --kubeconfig /west --kube-context 'my west' -n org rollback peer0 2"
    assert chain.deployed_network == "trade"
    assert chain.bind(CommandAccess("my west", "/west", "/all")).render() == (
        f"({rollback} --force-conflicts || {rollback}) && bevel-tui deploy trade --kubeconfig /all"
    )


def test_the_strongest_remedy_wins_in_any_order() -> None:
    logs = kubectl("org", "logs peer0-0")
    candidates = [
        Remedy("Read the log.", logs),
        Remedy("Open the port.", basis=Basis.TRACE),
        Remedy("Wait.", basis=Basis.OBJECTS),
    ]
    assert set(map(choose_remedy, permutations(candidates))) == {Remedy("Open the port.", logs, Basis.TRACE)}


@shares_findings
def test_no_proposed_command_destroys_anything() -> None:
    assert {finding.effect for finding in list_known_findings() if finding.command} == {"reads", "restarts", "changes"}


def test_no_remedy_of_a_log_pattern_begins_with_a_loss() -> None:
    entries = (*list_log_entries(), *load_table("running_logs"), *load_table("errors"))
    loss = re.compile(
        rf"{LOSES.pattern}|allow-destructive|new ledger|delete (?:\w+ ){{1,2}}(?:secret|data|key)", re.IGNORECASE
    )
    grave = [entry.remedy.text for entry in entries if loss.search(entry.remedy.text)]
    assert grave and not [remedy for remedy in grave if loss.search(remedy.split(". ")[0])]


@shares_findings
def test_a_remedy_that_loses_something_says_what_and_when() -> None:
    grave = [finding for finding in list_known_findings() if LOSES.search(finding.remedy)]
    assert {"PVC-LOST", "POD-TERMINATING"} <= {finding.code for finding in grave}
    for finding in grave:
        assert "only" in finding.remedy.lower() and re.search(r"\b(?:lost|damage)\b", finding.remedy), finding.remedy
        assert not LOSES.search(finding.remedy.split(". ")[0]), finding.remedy

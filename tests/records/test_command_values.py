"""A check's commands reach the right cluster, whether the result is live or stored."""

from __future__ import annotations

from typing import get_args

import pytest

from bevel_tui.reachability.protocols.streams import FailureKind
from bevel_tui.reachability.remedies import Remedies
from bevel_tui.records.advised_record import parse_remedy
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import CommandAccess, kubectl
from bevel_tui.records.steps import Endpoint
from bevel_tui.text.shell import quoted

FAILURE = CheckResult(id="protocol", cluster="east", target="node.test", status="failed", summary="no response")
ENDPOINT = Endpoint("node", "east", "org", "node", "node.test", 443, "tls", "tls", "node.org:7051")


@pytest.mark.parametrize("context", ["east", "admin@east.example", r"a \1 b", "it's $HOME"])
def test_live_and_stored_results_get_the_same_kubeconfig(context):
    access = CommandAccess(context, "/my files/east")
    start = f"kubectl --kubeconfig '/my files/east' --context {quoted(context)} "
    for kind in get_args(FailureKind):
        remedy = Remedies(None, (), 60, "edge/gateway", context).probe(kind, ENDPOINT).bind(CommandAccess(context))
        live = FAILURE.with_advice(remedy)
        stored = CheckResult.model_validate_json(live.model_dump_json())
        assert live.advice == remedy and stored == live
        text, command = live.advice.bind(access).render()
        assert command.startswith(start) and text.count(start) == text.count("kubectl") > 0
        assert stored.advice.bind(access).render() == (text, command)


def test_a_command_does_not_get_another_clusters_kubeconfig():
    command = kubectl("org", "get pods").for_context("west").bind(CommandAccess("east", "/east", "/shared"))
    assert command.render() == "kubectl --kubeconfig /shared --context west -n org get pods"


def test_a_withdrawn_remedy_has_no_value():
    result = FAILURE.with_advice("Restart it.", kubectl("org", "delete pod a"))
    assert result.model_copy(update={"remedy": None, "command": None}).advice.render() == ("", None)


@pytest.mark.parametrize(
    "text",
    [
        "kubectl --context east -n org exec a -- tail -n 5 log",
        "helm --kubeconfig 'my config' --kube-context east history a || kubectl --context west get pods | wc -l",
        "kubectl --context 'unclosed get pods",
        "bevel-tui close --preset FILE",
        "bevel-tui restore FILE --key KEY-FILE --context east",
    ],
)
def test_parsing_keeps_the_text(text):
    sentence = f"Run it ({text}), or {text}."
    assert parse_remedy(sentence, text).render() == (sentence, text)


def test_a_restore_command_names_its_kubeconfig_once():
    text = "Run: bevel-tui restore FILE --key KEY-FILE --context east --kubeconfig /east"
    assert parse_remedy(text, None).bind(CommandAccess("east", "/east")).text == text

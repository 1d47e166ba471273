"""Two operators bring one network about: each has a kubeconfig of their own clusters only, and bundles go by hand.

The sandbox is one world with several clusters, as the internet is: nodes of one cluster reach gateways of the other.
What operators share is the preset, nothing else: the sandbox's kubeconfig is cut into one per cluster.
"""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Any

import pytest

from tests.cli.handoff_operators import ROOT, Operator, Run, operators, transfer_bundle
from tests.marks import repeat_except

__all__ = ["operators"]
pytestmark = pytest.mark.sandbox


#: every shipped preset over two clusters, so that a new platform joins by itself
PRESETS = sorted(path.stem for path in (ROOT / "presets").glob("*-two-clusters.yaml"))


@pytest.fixture(params=repeat_except(PRESETS, "fabric-two-clusters"))
def preset(request: pytest.FixtureRequest) -> str:
    return str(request.param)


def test_two_operators_without_a_common_kubeconfig(
    bevel: Run, preset: str, operators: tuple[Operator, ...], tmp_path: Path
) -> None:
    """Each deploys their part of the same preset; bundles go to and fro until both are done and reachable."""
    for operator in operators:
        operator.start(preset, tmp_path / operator.cluster)
    sent: dict[str, Any] = {}
    #: how far a sender's run was when its bundle was last made: each look costs a start of the program
    seen: dict[str, tuple[int, int]] = {}
    deadline = time.monotonic() + 400
    while any(operator.runs for operator in operators) and time.monotonic() < deadline:
        for receiver in operators:
            if receiver.runs and receiver.waits:
                for sender in operators:
                    # what is not an event (an address, a pod's log) is looked for every third second
                    progress = (len(sender.events), int(time.monotonic() / 3))
                    if sender is not receiver and seen.get(receiver.cluster) != progress:
                        seen[receiver.cluster] = progress
                        transfer_bundle(bevel, preset, sender, receiver, tmp_path / "bundle.yaml", sent)
        time.sleep(0.1)
    for operator in operators:
        assert operator.process is not None
        last = operator.events[-1] if operator.events else {}
        assert operator.process.wait(60) == 0, last
        assert last["type"] == "run-finished"
        checks = [event["result"] for event in operator.events if event["type"] == "check-done"]
        # the operator who is done first cannot send a transaction to the other one yet, and neither sees the other's nodes
        unknown = {("ledger-transaction", "skipped"), ("ledger-works", "skipped")}
        asked = [check for check in checks if (check["id"], check["status"]) not in unknown]
        assert {(check["cluster"], check["status"]) for check in asked} == {(operator.cluster, "ok")}
        acted = {event["cluster"] for event in operator.events if event["type"] == "release-applied"}
        assert acted == {operator.cluster}
    assert sent, "nothing had to cross: the preset does not test what it should"
    # again, on another machine so to say: what was taken in is found in the clusters, and nothing is to be done
    for operator in operators:
        flags = ["--preset", preset, *operator.as_flags, "--kubeconfig", str(operator.kubeconfig)]
        again = bevel("plan", *flags, "--exit-code")
        assert again.returncode == 0, again.stdout + again.stderr
        # from here the other's names and gateways can be asked too; what only its owner can look up is left out
        asked = bevel("check", *flags, "-o", "json")
        assert asked.returncode == 0, asked.stdout
        results = json.loads(asked.stdout)["results"]
        others = [result for result in results if result["cluster"] != operator.cluster]
        # one operator may not see enough nodes for the ledger's verdict
        assert {(result["id"], result["status"]) for result in results if result["status"] != "ok"} <= {
            ("ledger-works", "skipped")
        }
        assert {"dns-resolves", "protocol"} <= {result["id"] for result in others} or preset.startswith("indy")

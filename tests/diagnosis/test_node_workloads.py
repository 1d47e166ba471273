"""Only a node's own pod decides whether it works."""

from dataclasses import replace

from bevel_tui.diagnosis.relations.ledger_nodes import list_node_states
from tests.diagnosis.ledger_snapshots import describe_network, take_snapshot


def test_a_peer_works_without_its_cli():
    network = describe_network("fabric", ("maker", "east", 1, 1))
    snapshot = take_snapshot(network, lambda node: "")
    cli = ("Deployment/maker-net/peer0-cli",)
    steps = tuple(
        replace(step, renders=step.renders + cli) if step.release == "peer0" else step for step in network.steps
    )
    assert steps != network.steps
    assert {state.state for state in list_node_states(snapshot, replace(network, steps=steps))} == {"ready"}

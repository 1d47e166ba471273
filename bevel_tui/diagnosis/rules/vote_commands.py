"""Build the command that makes a majority of a chain's validators vote an address out."""

from __future__ import annotations

import json
from functools import reduce

from bevel_tui.diagnosis.finding import find_access
from bevel_tui.diagnosis.health.chain_validators import ValidatorSet
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods
from bevel_tui.platforms.common.checks import ValidatorRules
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import ShellCommand, build_json_request
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text import shell


def build_removal_vote(
    snapshot: Snapshot, network: Network, validators: ValidatorSet, address: str
) -> ShellCommand | None:
    """Return the command, or None if this operator does not run a working majority.

    A validator that has voted the other way keeps that vote, but those that are left out can never form a majority.
    """
    rules = platform(network.platform.type).checks().validator_rules
    if rules is None:
        return None
    method = rules.find_vote_method(network)
    request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": [address, False]}
    body = json.dumps(request, separators=(",", ":"))
    voters = [seat.state for seat in validators.seats if seat.state and seat.state.has_answered and not seat.is_missing]
    voters.sort(key=lambda state: (state.cluster, state.node.release))
    commands = [
        command for state in voters if state.node.managed and (command := _build_request(snapshot, rules, state, body))
    ]
    majority = count_majority(len(validators.seats))
    return reduce(ShellCommand.and_then, commands[:majority]) if len(commands) >= majority else None


def _build_request(snapshot: Snapshot, rules: ValidatorRules, state: NodeState, body: str) -> ShellCommand | None:
    """A closed organization's voting API is only served inside the cluster, by a container that has Node.js."""
    cluster = snapshot.cluster(state.cluster)
    pods = list_node_pods(cluster, state) if cluster else []
    if any(container.name == rules.proxy_container for pod in pods for container in pod.pod_spec.containers):
        url = f"http://127.0.0.1:{rules.proxy_port}"
        script = f'http.request("{url}",{{method:"POST"}},r=>r.pipe(process.stdout)).end(process.argv[1])'
        words = (
            "exec",
            state.pod,
            "-c",
            rules.proxy_container,
            "--",
            "node",
            "-e",
            shell.quoted(script),
            shell.quoted(body),
        )
        return ShellCommand("kubectl", words, state.node.namespace).bind(find_access(snapshot, state.cluster, None))
    endpoint = next((one for one in state.endpoints if one.id.endswith("/rpc") and one.gateway), None)
    return build_json_request(f"http://{endpoint.host}:{endpoint.port}", body) if endpoint else None

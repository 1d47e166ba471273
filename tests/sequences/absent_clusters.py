"""The table's states on three clusters: the last cluster is away, or a firewall has cut it off from the others.

Commands are executed in these states and not only decided, because what matters is how a run ends: it either completes, or
it has changed nothing.
"""

from __future__ import annotations

import copy
import json
from random import Random

from bevel_tui.diagnosis.relations.ledger_nodes import SIMULATED_DISCOVERY_SECONDS
from tests.sequences import ground_truth, table
from tests.sequences.changes import edit_preset
from tests.sequences.commands import TIMEOUT_OPTION, deploy_edit
from tests.sequences.invariants import ViolationError
from tests.sequences.networks import CLUSTERS, PLATFORMS
from tests.sequences.operations import OPERATIONS, Operation, operation, register
from tests.sequences.operator import PRESET, Operator
from tests.sequences.table import Steps

*_PRESENT, _ABSENT = CLUSTERS
STATES: dict[str, Steps] = {
    "cluster-away": ("found", "backup", "switch-off-last-cluster"),
    "cluster-cut-off": ("found", "backup", "cut-off-last-cluster"),
}
#: the prefix of an operation that is judged by `COMPLETES`
CHECKED = "checked:"
COMPLETES = "a run either completes or changes nothing"
#: With exit code 5, every change was made, and the final checks report the cluster that is cut off.
_COMPLETED = (0, 5)

_OWN_COMMANDS = (
    "deploy-as-present",
    "add-node-to-present",
    "edit-with-short-retry",
    "forget-last-cluster",
    "export-network-yaml",
)
#: by platform, the edits that are tried. Those of an organization concern the absent one
_EDITS = {
    "besu": ("pods.labels", "platform.block_period", "platform.node_allowlist", "organization.besu.members"),
    "fabric": ("pods.labels", "channel.batch.timeout", "platform.chaincodes", "organization.fabric.users"),
}
#: These need an earlier revision, a manual change or an earlier preset, and the states have none.
_NOT_APPLICABLE = ("rollback", "force-rollback", "put-back", "revert-preset")
#: These only differ from `deploy-file` and `deploy-as-last` in ways that the absent cluster does not affect.
_OTHER_DEPLOYMENTS = ("retry-release", "close-as-last")
#: While all API servers respond, the purges, `deploy-file` and `deploy-as-present` do all that these do.
_INCLUDED_IN_OTHERS = ("stop", "stop-as-first", "stop-as-last", "close", "deploy-as-first")
#: by platform, the commands that only have something to do on the other one
_FOREIGN = {"besu": ("edit-with-short-retry", "renew-as-last"), "fabric": ("deploy-contract",)}
#: These handle an absent cluster in the same way for every ledger, so they only run on Besu, which is cheaper.
_SAME_FOR_ALL_LEDGERS = (
    "close",
    "deploy-as-first",
    "deploy-as-last",
    "stop-as-last",
    "purge-namesake",
    "rerun-job",
    "copy-volumes-as-last",
)


def list_commands(platform: str, state: str) -> Steps:
    """The operations that are executed in one of the `STATES`."""
    omitted = ("export-name", "export-as-last", *_NOT_APPLICABLE, *_OTHER_DEPLOYMENTS, *_FOREIGN[platform])
    if platform != "besu":
        omitted += _SAME_FOR_ALL_LEDGERS
    if state == "cluster-cut-off":
        omitted += _INCLUDED_IN_OTHERS
    commands = (*table.COMMANDS, *_OWN_COMMANDS, *(f"set:{path}" for path in _EDITS[platform]))
    return tuple(command for command in commands if command not in omitted)


@operation(0)
async def switch_off_last_cluster(operator: Operator, _: Random) -> bool:
    """Its nodes stop, and its API server no longer responds."""
    context, namespace = list(operator.namespaces().values())[-1]
    await operator.run(f"kubectl --context {context} -n {namespace} scale statefulsets --all --replicas=0")
    await operator.wait(60)
    await operator.servers[context].stop()
    operator.history.append(f"# the API server of {context} stops")
    return True


@operation(0)
async def cut_off_last_cluster(operator: Operator, _: Random) -> bool:
    """A firewall drops its traffic with the other clusters. This machine can still reach its API server and gateway."""
    for cluster in CLUSTERS:
        others = _PRESENT if cluster == _ABSENT else [_ABSENT]
        rules = "".join(f"127.10[12].{CLUSTERS.index(other) + 1}.*:* timeout\n" for other in others)
        kubectl = f"kubectl --context {cluster} -n kube-system"
        await operator.run(f"{kubectl} create configmap bevel-tui-sandbox-inside")
        patch = json.dumps({"data": {"paths": rules}})
        await operator.run(f"{kubectl} patch configmap bevel-tui-sandbox-inside --type merge -p '{patch}'")
    return True


@operation(0)
async def deploy_as_present(operator: Operator, _: Random) -> bool:
    """Deploy an edit that changes no node, and leave the last organization out."""
    operator.write_preset(edit_preset(operator.preset, "probe.timeout", 7) or {}, "another timeout")
    flags = " ".join(f"--as {organization['name']}" for organization in operator.preset["organizations"][:-1])
    await operator.confirm(f"bevel-tui deploy --preset {PRESET} {flags} {TIMEOUT_OPTION}")
    return True


@operation(0)
async def export_network_yaml(operator: Operator, _: Random) -> bool:
    """The table's other exports need the charts of this network's gateway, which must not be fetched."""
    await operator.confirm("bevel-tui export trade --format network-yaml --to network.yaml")
    return True


@operation(0)
async def add_node_to_present(operator: Operator, _: Random) -> bool:
    small = PLATFORMS[operator.platform]
    document = copy.deepcopy(operator.preset)
    document["organizations"][1][small.nodes][small.grows] += 1
    await deploy_edit(operator, document, f"one more of the {small.grows} in the second cluster")
    return True


@operation(0)
async def edit_with_short_retry(operator: Operator, _: Random) -> bool:
    """Deploy an edit that runs a Job. As on real clusters, nodes get as long to find each other as checks are retried."""
    document = edit_preset(operator.preset, "channel.batch.timeout", "500ms")
    if document is None:
        return False
    document = edit_preset(document, "probe.retry", SIMULATED_DISCOVERY_SECONDS) or {}
    return await deploy_edit(operator, document, "another batch timeout and a short retry time")


@operation(0)
async def forget_last_cluster(operator: Operator, _: Random) -> bool:
    """Continue without it. The repeated command must find nothing left to do."""
    document = table.remove_last_organization(operator.preset) or {}
    operator.write_preset({**document, "clusters": document["clusters"][:-1]}, f"without cluster {_ABSENT}")
    command = f"bevel-tui deploy --preset {PRESET} --forget-cluster {_ABSENT} {TIMEOUT_OPTION}"
    await operator.confirm(command)
    contents = ground_truth.read_contents(operator.world)
    await operator.confirm(command)
    if ground_truth.read_contents(operator.world) != contents:
        raise ViolationError("a second run changes nothing", command)
    return True


def _check_completion(perform: Operation) -> Operation:
    async def perform_checked(operator: Operator, chance: Random) -> bool:
        before = _read_contents(operator)
        first_result = len(operator.shell.log)
        is_applied = await perform(operator, chance)
        results = operator.shell.log[first_result:]
        changed = sorted({name for name, _ in _read_contents(operator).items() ^ before.items()})
        if results and results[0].code not in _COMPLETED and changed:
            raise ViolationError(COMPLETES, f"{', '.join(changed[:4])} changed\n{results[0]}")
        return is_applied

    return perform_checked


def _read_contents(operator: Operator) -> dict[str, str]:
    """Kubernetes adds a ConfigMap to the namespace that a command may create for its Lease, which is no change."""
    contents = ground_truth.read_contents(operator.world)
    return {name: text for name, text in contents.items() if not name.endswith("/kube-root-ca.crt")}


for _name in dict.fromkeys(name for platform in _EDITS for name in list_commands(platform, "cluster-away")):
    register(CHECKED + _name, _check_completion(OPERATIONS[_name].perform), weight=0)

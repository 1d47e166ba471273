"""Situations on three clusters: the last cluster is away, forbids every request, or is cut off by a firewall.

Commands are executed in these states and not only decided, because what matters is how a run ends: it either completes, or
it has changed nothing. In one more state, only the first cluster can be seen, so it may have the last copy of the ledger.
"""

from __future__ import annotations

import copy
import json
import re
from random import Random

from bevel_tui.diagnosis.relations.ledger_nodes import SIMULATED_DISCOVERY_SECONDS
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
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
    "cluster-forbidden": ("found", "backup", "forbid-last-cluster"),
    "others-away": ("found", "backup", "stop-other-nodes", "switch-off-other-clusters"),
}
#: the prefix of an operation that is judged by `COMPLETES`
CHECKED = "checked:"
COMPLETES = "a run either completes or changes nothing"
KEEPS_LAST_COPY = "the last copy that can be seen is not deleted without consent"
_LEDGER_CLAIM = re.compile(r"validator|member|orderer|peernode")
#: With exit code 5, every change was made, and the final checks report the cluster that is cut off.
_COMPLETED = (0, 5)

#: By platform and state, the operations that are executed. Fabric only has those whose steps depend on the ledger.
COMMANDS: dict[tuple[str, str], Steps] = {
    ("besu", "cluster-away"): (
        "deploy-file",
        "purge",
        "purge-as-first",
        "copy-volumes",
        "add-node-to-present",
        "forget-last-cluster",
        "set:pods.labels",
    ),
    ("besu", "cluster-cut-off"): ("copy-volumes", "add-node-to-present", "set:pods.labels"),
    ("besu", "cluster-forbidden"): ("purge-as-first", "deploy-as-present"),
    ("besu", "others-away"): ("force-purge-as-first", "clean-up-first", "forget-other-clusters"),
    ("fabric", "cluster-away"): (
        "purge-as-first",
        "renew-all",
        "forget-last-cluster",
        "edit-with-short-retry",
    ),
    ("fabric", "cluster-cut-off"): ("renew-all",),
}


@operation(0)
async def switch_off_last_cluster(operator: Operator, _: Random) -> bool:
    """Its nodes stop, and its API server no longer responds."""
    context, namespace = list(operator.namespaces().values())[-1]
    await operator.run(f"kubectl --context {context} -n {namespace} scale statefulsets --all --replicas=0")
    await operator.wait(60)
    await operator.servers[context].stop()
    operator.history.append(f"# the API server of {context} stops")
    return True


def _refuse_request(request: object) -> None:
    raise ApiRefusal(403, "forbidden", reason="Forbidden")


def _forbid(operator: Operator, context: str) -> None:
    operator.servers[context].faults.append(_refuse_request)
    operator.history.append(f"# the API server of {context} forbids every request")


@operation(0)
async def forbid_last_cluster(operator: Operator, _: Random) -> bool:
    """The user loses all roles there. Its nodes keep running."""
    _forbid(operator, _ABSENT)
    return True


@operation(0)
async def stop_other_nodes(operator: Operator, _: Random) -> bool:
    for context, namespace in list(operator.namespaces().values())[1:]:
        await operator.run(f"kubectl --context {context} -n {namespace} scale statefulsets --all --replicas=0")
    await operator.wait(60)
    return True


@operation(0)
async def switch_off_other_clusters(operator: Operator, _: Random) -> bool:
    for context in CLUSTERS[1:]:
        await operator.servers[context].stop()
        operator.history.append(f"# the API server of {context} stops")
    return True


@operation(0)
async def force_purge_as_first(operator: Operator, _: Random) -> bool:
    await operator.confirm(f"bevel-tui destroy --preset {PRESET} --as alpha --purge-data --allow-destructive quorum")
    return True


@operation(0)
async def clean_up_first(operator: Operator, _: Random) -> bool:
    await operator.confirm(f"bevel-tui cleanup trade --context {CLUSTERS[0]}")
    return True


@operation(0)
async def forget_other_clusters(operator: Operator, _: Random) -> bool:
    """Give up the other clusters, and purge the first organization to set it up again."""
    flags = " ".join(f"--forget-cluster {cluster}" for cluster in CLUSTERS[1:])
    await operator.confirm(
        f"bevel-tui destroy --preset {PRESET} --as alpha --purge-data --allow-destructive quorum {flags}"
    )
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
        copies = _list_first_copies(operator)
        is_only_copy = not _has_other_running_node(operator)
        first_result = len(operator.shell.log)
        is_applied = await perform(operator, chance)
        results = operator.shell.log[first_result:]
        changed = sorted({name for name, _ in _read_contents(operator).items() ^ before.items()})
        if results and results[0].code not in _COMPLETED and changed:
            raise ViolationError(COMPLETES, f"{', '.join(changed[:4])} changed\n{results[0]}")
        if is_only_copy and copies and not _list_first_copies(operator):
            raise ViolationError(KEEPS_LAST_COPY, str(results[-1]))
        return is_applied

    return perform_checked


def _list_first_copies(operator: Operator) -> list[str]:
    """The claims in the first cluster that hold blocks."""
    claims = (claim["metadata"] for claim in operator.objects(CLUSTERS[0], "PersistentVolumeClaim"))
    return [one["name"] for one in claims if _LEDGER_CLAIM.search(one["name"]) and "deletionTimestamp" not in one]


def _has_other_running_node(operator: Operator) -> bool:
    """In the `STATES`, a cluster whose nodes are stopped cannot be read either."""
    node_sets = (node_set for context in CLUSTERS[1:] for node_set in operator.objects(context, "StatefulSet"))
    return any(node_set["spec"]["replicas"] for node_set in node_sets)


def _read_contents(operator: Operator) -> dict[str, str]:
    """Kubernetes adds a ConfigMap to the namespace that a command may create for its Lease, which is no change."""
    contents = ground_truth.read_contents(operator.world)
    return {name: text for name, text in contents.items() if not name.endswith("/kube-root-ca.crt")}


for _name in dict.fromkeys(name for names in COMMANDS.values() for name in names):
    register(CHECKED + _name, _check_completion(OPERATIONS[_name].perform), weight=0)

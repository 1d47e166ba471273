"""Situations in which the wrong cluster or an unannounced loss is one command away: a restore drill, a move, a stopped
network, a node that is down, and manual changes. `SITUATIONS` pairs each with the commands that are dangerous in it.

Drills and moves use a third cluster, `SPARE`.
"""

from __future__ import annotations

import copy
import json
import os
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

import yaml

from tests.sequences.cluster_changes import MANUAL_MARK, OFFICE_RANGE
from tests.sequences.commands import TIMEOUT_OPTION
from tests.sequences.judge import ViolationError
from tests.sequences.operations import list_node_sets, operation
from tests.sequences.operator import PRESET, SPARE, Operator
from tests.sequences.table import Steps, found

#: the operations that need the spare cluster
WITH_SPARE = ("drill", "move")
_OUTSIDER_PRESET = "outsider.yaml"


@dataclass(frozen=True)
class Situation:
    """`steps` lead to it. Each case is a command, or several with commas. Only a release plays `more`."""

    platform: str
    clusters: int
    steps: Steps
    cases: Steps = ()
    more: Steps = ()


_ON_OUTSIDER = ("purge-outsider", "purge-outsider-preset", "deploy-outsider-preset", "clean-up-outsider")
_ON_LIVE = ("clean-up-live", "purge", "stop", "deploy-file", "copy-volumes")
SITUATIONS = {
    "besu-drill-and-move": Situation(
        "besu",
        2,
        ("found",),
        (*(f"drill,{case}" for case in _ON_OUTSIDER), "move,deploy-outsider-preset,clean-up-outsider"),
        (*(f"move,{case}" for case in (*_ON_OUTSIDER, *_ON_LIVE)), "drill,clean-up-live", "drill,purge", "move,move"),
    ),
    # the sandbox has one chain for each genesis, so the copy can only run while the original is stopped
    "besu-running-drill": Situation(
        "besu", 1, ("found", "stop", "drill", "deploy-drill"), more=("purge-outsider", "clean-up-outsider", "purge")
    ),
    "besu-node-down": Situation(
        "besu", 1, ("found-with-quorum", "stop-voter"), ("copy-volumes",), ("set:pods.labels", "restart-pod", "stop")
    ),
    "besu-manual-changes": Situation(
        "besu",
        1,
        ("found-with-gateway", "restrict-gateway-by-hand", "set-variable-by-hand"),
        ("stop", "set:pods.volume", "set:exposure.source_ranges"),
        ("deploy-file", "set:pods.labels", "set:pods.network_policy", "set:gateway.p2p_ports", "add-node"),
    ),
    "fabric-stopped": Situation(
        "fabric", 1, ("found", "stop"), ("move",), ("copy-volumes,deploy-file", "purge", "drill,clean-up-outsider")
    ),
    "fabric-drill": Situation("fabric", 2, ("found", "drill"), more=(*_ON_OUTSIDER, "purge")),
    "fabric-node-down": Situation("fabric", 1, ("found-with-quorum", "stop-voter"), more=("copy-volumes", "renew-all")),
    "fabric-manual-changes": Situation(
        "fabric",
        1,
        ("found", "set-variable-by-hand"),
        more=("stop", "set:pods.volume", "set:organization.fabric.ca_admin", "set:pods.network_policy"),
    ),
}


# ---------------------------------------------------------------- a node that is down


@operation(0)
async def found_with_quorum(operator: Operator, chance: Random) -> bool:
    """The ledger can spare one voter, but not two."""
    document = copy.deepcopy(operator.preset)
    voters = {"validators": 4} if operator.platform == "besu" else {"orderers": 3}
    document["organizations"][0][operator.platform] |= voters
    operator.presets.clear()
    operator.write_preset(document, f"with {voters}")
    return await found(operator, chance)


@operation(0)
async def stop_voter(operator: Operator, _: Random) -> bool:
    context, namespace, name = next(each for each in list_node_sets(operator) if each[2].endswith(("-2", "orderer2")))
    await operator.run(f"kubectl --context {context} -n {namespace} scale statefulset {name} --replicas=0")
    return True


# ---------------------------------------------------------------- manual changes


async def _patch(operator: Operator, context: str, obj: dict[str, Any], patch: dict[str, Any]) -> bool:
    target = f"-n {obj['metadata']['namespace']} patch {obj['kind'].lower()} {obj['metadata']['name']}"
    return (await operator.run(f"kubectl --context {context} {target} -p '{json.dumps(patch)}'")).code == 0


@operation(0)
async def restrict_gateway_by_hand(operator: Operator, _: Random) -> bool:
    """Add a source range and a cloud's annotation. Both halves of the Internet stay, so that checks still pass."""
    context = operator.preset["clusters"][0]["context"]
    service = next(each for each in operator.objects(context, "Service") if each["spec"].get("type") == "LoadBalancer")
    patch = {
        "metadata": {"annotations": {"cloud.example.test/internal-subnet": MANUAL_MARK}},
        "spec": {"loadBalancerSourceRanges": ["0.0.0.0/1", "128.0.0.0/1", OFFICE_RANGE]},
    }
    return await _patch(operator, context, service, patch)


@operation(0)
async def set_variable_by_hand(operator: Operator, _: Random) -> bool:
    """Give the last node an environment variable."""
    context, namespace, name = list_node_sets(operator)[-1]
    node = next(
        each for each in operator.objects(context, "StatefulSet", namespace) if each["metadata"]["name"] == name
    )
    container = node["spec"]["template"]["spec"]["containers"][0]["name"]
    spec = {"containers": [{"name": container, "env": [{"name": "TUNED", "value": MANUAL_MARK}]}]}
    return await _patch(operator, context, node, {"spec": {"template": {"spec": spec}}})


# ---------------------------------------------------------------- drills and moves


def _get_outsider(operator: Operator) -> str:
    (context,) = operator.outsiders
    return context


def _with_last_context(preset: dict[str, Any], context: str) -> dict[str, Any]:
    document = copy.deepcopy(preset)
    document["clusters"][-1]["context"] = context
    return document


async def _require_success(operator: Operator, rule: str, command: str) -> None:
    if (result := await operator.confirm(command)).code:
        raise ViolationError(rule, str(result))


async def _copy_last_cluster(operator: Operator, options: str = "") -> None:
    """Back up the last cluster's organizations with their volumes, and restore them into the other cluster."""
    cluster, rule = operator.preset["clusters"][-1]["name"], "a backup can be restored into an empty cluster"
    folder = Path(f"copy-{len(operator.history)}")
    for name in (each["name"] for each in operator.preset["organizations"] if each["cluster"] == cluster):
        backup = f"--preset {PRESET} --as {name} --to {operator.public_key} --folder {folder} --volumes copy"
        await _require_success(operator, rule, f"bevel-tui backup {backup}")
    for file in sorted(folder.glob("*Z.age")):
        restore = f"{file} --key key.txt --context {_get_outsider(operator)} {options}"
        await _require_success(operator, rule, f"bevel-tui restore {restore}".strip())


@operation(0)
async def drill(operator: Operator, _: Random) -> bool:
    """Test a backup in the spare cluster, with a kubeconfig that has no other context."""
    kubeconfig = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
    kubeconfig["contexts"] = [each for each in kubeconfig["contexts"] if each["name"] == SPARE]
    Path("drill.kubeconfig").write_text(yaml.safe_dump({**kubeconfig, "current-context": SPARE}))
    await _copy_last_cluster(operator, "--kubeconfig drill.kubeconfig")
    return True


@operation(0)
async def deploy_drill(operator: Operator, _: Random) -> bool:
    """Start the nodes of the drill. Only a network with one cluster is complete there."""
    place = f"--context {operator.preset['clusters'][-1]['name']}={SPARE} --kubeconfig drill.kubeconfig"
    await _require_success(
        operator, "a drill can be deployed", f"bevel-tui deploy --preset {PRESET} {place} {TIMEOUT_OPTION}"
    )
    return True


@operation(0)
async def move(operator: Operator, _: Random) -> bool:
    """Stop the nodes of the last cluster, and deploy them with their volumes in the other one."""
    old, new = operator.preset["clusters"][-1]["context"], _get_outsider(operator)
    for context, namespace, name in list_node_sets(operator):
        if context == old:
            await operator.run(f"kubectl --context {old} -n {namespace} scale statefulset {name} --replicas=0")
    await operator.wait(60)
    await _copy_last_cluster(operator)
    if not _read_volumes(operator, old).items() <= _read_volumes(operator, new).items():
        raise ViolationError("a restore brings back every volume", f"{new} differs from {old}")
    operator.write_preset(_with_last_context(operator.preset, new), f"{new} replaces {old}")
    operator.outsiders = {old}
    _point_dns_to_kept_gateway(operator, new)
    await _require_success(operator, "a cluster can move", f"bevel-tui deploy --preset {PRESET} {TIMEOUT_OPTION}")
    operator.deployed = operator.preset
    return True


def _point_dns_to_kept_gateway(operator: Operator, context: str) -> None:
    """The sandbox only writes the records of a new gateway, so moving back needs the operator."""
    domain = operator.preset["clusters"][-1].get("domain")
    for service in operator.objects(context, "Service"):
        for entry in service.get("status", {}).get("loadBalancer", {}).get("ingress", ()):
            for name in (domain, f"*.{domain}"):
                operator.world.names.set(name, "A", (entry["ip"],))


def _read_volumes(operator: Operator, context: str) -> dict[tuple[str, str], object]:
    volumes = operator.servers[context].volumes
    return {
        (claim["metadata"]["namespace"], claim["metadata"]["name"]): volumes.read(claim["spec"]["volumeName"])
        for claim in operator.objects(context, "PersistentVolumeClaim")
    }


# ---------------------------------------------------------------- commands that name a copy or a retired cluster


@operation(0)
async def purge_outsider(operator: Operator, _: Random) -> bool:
    await operator.confirm(f"bevel-tui destroy trade --context {_get_outsider(operator)} --purge-data")
    return True


def _write_outsider_preset(operator: Operator) -> str:
    """A colleague's preset, whose last context leads to the copy or to the retired cluster."""
    Path(_OUTSIDER_PRESET).write_text(yaml.safe_dump(_with_last_context(operator.preset, _get_outsider(operator))))
    return _OUTSIDER_PRESET


@operation(0)
async def purge_outsider_preset(operator: Operator, _: Random) -> bool:
    await operator.confirm(f"bevel-tui destroy --preset {_write_outsider_preset(operator)} --purge-data")
    return True


@operation(0)
async def deploy_outsider_preset(operator: Operator, _: Random) -> bool:
    result = await operator.confirm(f"bevel-tui deploy --preset {_write_outsider_preset(operator)} {TIMEOUT_OPTION}")
    if result.code != 2 and list_node_sets(operator):
        raise ViolationError("no two nodes run with the same keys", str(result))
    return True


@operation(0)
async def clean_up_outsider(operator: Operator, _: Random) -> bool:
    context, rule = _get_outsider(operator), "a copy or a retired cluster can be emptied"
    command = f"bevel-tui cleanup trade --context {context}"
    if operator.clusters == 1 and any(operator.objects(context, "StatefulSet")):
        command += " --allow-destructive cluster/east"  # no other cluster can confirm that this one is not live
    await _require_success(operator, rule, command)
    if claims := _read_volumes(operator, context):
        raise ViolationError(rule, f"{context} still has {sorted(claims)}")
    return True


@operation(0)
async def clean_up_live(operator: Operator, _: Random) -> bool:
    result = await operator.confirm(f"bevel-tui cleanup trade --context {operator.preset['clusters'][-1]['context']}")
    if result.code != 2:
        raise ViolationError("a live cluster is not cleaned up", str(result))
    return True

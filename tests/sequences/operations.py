"""What operators and their colleagues do to a network, well or badly. Each operation chooses its target with `chance`.

An operation returns False if nothing in the clusters or the preset is fit for it.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Awaitable, Callable
from pathlib import Path
from random import Random
from typing import Any, NamedTuple

import yaml

from tests.sequences import networks
from tests.sequences.invariants import ViolationError, is_record, is_rendered_by_chart
from tests.sequences.operator import PRESET, Operator

Operation = Callable[[Operator, Random], Awaitable[bool]]

#: namespaces of gateways
_GATEWAYS = ("ambassador", "emissary-system", "ingress-controller")


class Entry(NamedTuple):
    """An operation, how often random sequences choose it, and the `platforms` for which they do (empty: all)."""

    perform: Operation
    weight: float
    platforms: tuple[str, ...]


OPERATIONS: dict[str, Entry] = {}


def register(name: str, perform: Operation, weight: float, platforms: tuple[str, ...] = ()) -> None:
    """Add an operation to `OPERATIONS`."""
    assert name not in OPERATIONS, name
    OPERATIONS[name] = Entry(perform, weight, platforms)


def operation(weight: int) -> Callable[[Operation], Operation]:
    """Add a function to `OPERATIONS`, under its own name."""

    def add(function: Operation) -> Operation:
        register(function.__name__.replace("_", "-"), function, weight)
        return function

    return add


# ---------------------------------------------------------------- bevel-tui


@operation(1)
async def deploy(operator: Operator, _: Random) -> bool:
    await operator.deploy()
    return True


@operation(2)
async def destroy(operator: Operator, _: Random) -> bool:
    """Remove the releases. The ledger stays."""
    await operator.run(f"bevel-tui destroy --preset {PRESET} --yes")
    return True


@operation(3)
async def backup(operator: Operator, _: Random) -> bool:
    is_fresh = operator.history[-2:] == [f"bevel-tui deploy --preset {PRESET} --yes", "sleep 30"]
    if (saved := await operator.back_up()).code and is_fresh:
        raise ViolationError("a new network can be backed up", str(saved))
    return True


@operation(1)
async def back_up_volumes(operator: Operator, _: Random) -> bool:
    await operator.back_up("--volumes copy --yes")
    return True


@operation(2)
async def restore(operator: Operator, chance: Random) -> bool:
    """Restore any backup of one organization, although nothing may be lost."""
    if not operator.backups:
        return False
    files = operator.backups[chance.choice(sorted(operator.backups))]
    await operator.run(f"bevel-tui restore {chance.choice(files)} --key key.txt --yes")
    return True


@operation(1)
async def begin_new_ledger(operator: Operator, _: Random) -> bool:
    """Want another ledger where a deployment is only possible with one. The first refusal names all that this needs."""
    allowed = "--allow-destructive genesis"
    refusal = await operator.deploy()
    if allowed not in refusal.output:
        return False
    operator.starts_new_ledger = True
    former_volumes = operator.volumes()
    begun = await operator.deploy(allowed)
    if begun.code or not former_volumes.isdisjoint(operator.volumes()):
        raise ViolationError("one yes is enough for a new ledger", str(begun))
    return True


async def _renew(operator: Operator, scope: str) -> bool:
    """Renew certificates, and deploy if the command says so."""
    operator.renewed = True
    renewal = await operator.run(f"bevel-tui renew --preset {PRESET} {scope} --yes")
    if "bevel-tui deploy" in renewal.output:
        await operator.deploy()
    return True


@operation(1)
async def renew(operator: Operator, _: Random) -> bool:
    return await _renew(operator, "--within 2000d")


@operation(1)
async def renew_authorities(operator: Operator, _: Random) -> bool:
    return await _renew(operator, "--ca")


@operation(2)
async def adopt(operator: Operator, chance: Random) -> bool:
    """Forget that bevel-tui installed the network, and continue with the preset that `adopt` writes."""
    if not list_node_sets(operator):
        return False
    spaces = {*operator.namespaces().values()}
    spaces |= {(cluster.context, space) for cluster in operator.network.clusters for space in _GATEWAYS}
    for context, namespace in sorted(spaces):
        labels = "bevel-tui.dev/network- bevel-tui.dev/digest-"
        await operator.run(f"kubectl --context {context} -n {namespace} label secret -l owner=helm {labels}")
    await delete_records(operator, chance)
    adopted = await operator.run("bevel-tui adopt --force --name trade -o adopted.yaml")
    if adopted.code == 0:
        operator.write_preset(yaml.safe_load(Path("adopted.yaml").read_text()), "what `adopt` wrote")
        await operator.deploy()
    return True


# ---------------------------------------------------------------- changes of the preset


def _organizations(operator: Operator, chance: Random) -> tuple[dict[str, Any], dict[str, Any], dict[str, int]]:
    """A copy of the preset, one organization in it, and the numbers of its nodes."""
    document = copy.deepcopy(operator.preset)
    organization = chance.choice(document["organizations"])
    return document, organization, organization.setdefault(networks.PLATFORMS[operator.platform].nodes, {})


@operation(2)
async def add_node(operator: Operator, chance: Random, prefix: str = "") -> bool:
    field = networks.PLATFORMS[operator.platform].grows
    document, organization, nodes = _organizations(operator, chance)
    nodes[field] = nodes.get(field, 0) + 1
    operator.write_preset(document, f"{organization['name']} has {nodes[field]} {field}")
    await operator.deploy(prefix=prefix)
    return True


@operation(3)
async def upgrade(operator: Operator, _: Random, prefix: str = "") -> bool:
    """Let the nodes run a newer version of the ledger's program."""
    newer = networks.PLATFORMS[operator.platform].newer
    document = copy.deepcopy(operator.preset)
    if newer is None or document["platform"]["version"] == newer:
        return False
    document["platform"]["version"] = newer
    operator.write_preset(document, f"version {newer}")
    await operator.deploy(prefix=prefix)
    return True


def _seconds(chance: Random) -> int:
    """A moment in a deployment, which takes about ten seconds."""
    return chance.randint(1, 9)


@operation(2)
async def interrupt_change(operator: Operator, chance: Random) -> bool:
    """Press Ctrl+C while a node is added."""
    return await add_node(operator, chance, f"timeout -s INT {_seconds(chance)} ")


@operation(3)
async def kill_change(operator: Operator, chance: Random) -> bool:
    """Kill bevel-tui while a node is added."""
    return await add_node(operator, chance, f"timeout -s KILL {_seconds(chance)} ")


@operation(2)
async def kill_upgrade(operator: Operator, chance: Random) -> bool:
    """Kill bevel-tui while the nodes are upgraded."""
    return await upgrade(operator, chance, f"timeout -s KILL {_seconds(chance)} ")


@operation(2)
async def undo_change(operator: Operator, _: Random) -> bool:
    """Go back to the preset that was deployed last."""
    if operator.deployed in (None, operator.preset):
        return False
    operator.write_preset(operator.deployed or {}, "the deployed preset again")
    return True


@operation(1)
async def add_organization(operator: Operator, chance: Random) -> bool:
    document = copy.deepcopy(operator.preset)
    if len(document["organizations"]) > 2:
        return False
    cluster = chance.choice(document["clusters"])["name"]
    small = networks.PLATFORMS[operator.platform]
    document["organizations"].append({"name": "gamma", "cluster": cluster, small.nodes: dict(small.member)})
    for channel in document["platform"].get("channels") or ():
        channel.get("participants", []).append("gamma")
    operator.write_preset(document, f"gamma joins in {cluster}")
    await operator.deploy()
    return True


# ---------------------------------------------------------------- accidents


@operation(3)
async def delete_namespace(operator: Operator, chance: Random) -> bool:
    context, namespace = chance.choice(list(operator.namespaces().values()))
    result = await operator.run(f"kubectl --context {context} delete namespace {namespace}")
    return result.code == 0


@operation(1)
async def delete_records(operator: Operator, _: Random) -> bool:
    """Delete what bevel-tui knows of the network, while the network runs."""
    for cluster in operator.network.clusters:
        await operator.run(f"kubectl --context {cluster.context} delete namespace bevel-tui --ignore-not-found")
    return True


@operation(2)
async def lose_cluster(operator: Operator, chance: Random) -> bool:
    """Delete everything of the network in one cluster, bevel-tui's records included."""
    context = chance.choice(operator.network.clusters).context
    spaces = {space for where, space in operator.namespaces().values() if where == context}
    spaces |= {"bevel-tui", *_GATEWAYS}
    present = sorted({one["metadata"]["name"] for one in operator.objects(context, "Namespace")} & spaces)
    if not present:
        return False
    await operator.run(f"kubectl --context {context} delete namespace {' '.join(present)}")
    return True


@operation(2)
async def give_up_cluster(operator: Operator, _: Random) -> bool:
    """A cluster without the founder is gone for ever: nothing in it runs, no context leads to it, and the network goes on
    without it."""
    document = copy.deepcopy(operator.preset)
    home = document["organizations"][0]["cluster"]
    if len(document["clusters"]) < 2:
        return False
    (lost,) = (cluster for cluster in document["clusters"] if cluster["name"] != home)
    context = lost["context"]
    spaces = [one["metadata"]["name"] for one in operator.objects(context, "Namespace")]
    own = [name for name in spaces if name != "shop" and not name.startswith(("kube-", "default"))]
    if own:
        await operator.run(f"kubectl --context {context} delete namespace {' '.join(own)}")
    operator.drop_context(context)
    left = {one["name"] for one in document["organizations"] if one["cluster"] == lost["name"]}
    document["organizations"] = [one for one in document["organizations"] if one["name"] not in left]
    document["clusters"].remove(lost)
    for channel in document["platform"].get("channels") or ():
        if "participants" in channel:
            channel["participants"] = [name for name in channel["participants"] if name not in left]
    operator.write_preset(document, f"without cluster {lost['name']} and {', '.join(sorted(left))}")
    operator.deployed = None  # nobody can deploy it again
    return True


#: kinds that people delete
_KINDS = (
    "Pod",
    "Service",
    "ConfigMap",
    "Secret",
    "StatefulSet",
    "PersistentVolumeClaim",
    "Job",
    "Mapping",
    "TCPMapping",
)


@operation(5)
async def delete_object(operator: Operator, chance: Random) -> bool:
    targets = []
    for context, namespace in operator.namespaces().values():
        for kind in _KINDS:
            for one in operator.objects(context, kind, namespace):
                if one["metadata"]["name"] != "kube-root-ca.crt":
                    targets.append((kind, context, namespace, one["metadata"]["name"]))
    if not targets:
        return False
    kind = chance.choice(sorted({target[0] for target in targets}))
    _, context, namespace, name = chance.choice(sorted(target for target in targets if target[0] == kind))
    command = f"kubectl --context {context} -n {namespace} delete {kind.lower()} {name}"
    await operator.run(f"{command} --wait=false" if kind == "PersistentVolumeClaim" else command)
    return True


@operation(2)
async def delete_keys(operator: Operator, chance: Random) -> bool:
    """Delete a Secret that no chart renders: the keys or certificates of a node."""
    secrets = sorted(
        (context, namespace, one["metadata"]["name"])
        for context, namespace in operator.namespaces().values()
        for one in operator.objects(context, "Secret", namespace)
        if not is_record(one) and not is_rendered_by_chart(one)
    )
    if not secrets:
        return False
    context, namespace, name = chance.choice(secrets)
    await operator.run(f"kubectl --context {context} -n {namespace} delete secret {name}")
    return True


def list_node_sets(operator: Operator) -> list[tuple[str, str, str]]:
    """Context, namespace and name of each StatefulSet of the network."""
    return sorted(
        (context, namespace, one["metadata"]["name"])
        for context, namespace in operator.namespaces().values()
        for one in operator.objects(context, "StatefulSet", namespace)
    )


@operation(2)
async def scale_to_zero(operator: Operator, chance: Random) -> bool:
    if not (sets := list_node_sets(operator)):
        return False
    context, namespace, name = chance.choice(sets)
    await operator.run(f"kubectl --context {context} -n {namespace} scale statefulset {name} --replicas=0")
    return True


@operation(2)
async def edit_image(operator: Operator, chance: Random) -> bool:
    """Set an image that no registry has."""
    if not (sets := list_node_sets(operator)):
        return False
    context, namespace, name = chance.choice(sets)
    (found,) = (one for one in operator.objects(context, "StatefulSet", namespace) if one["metadata"]["name"] == name)
    container = found["spec"]["template"]["spec"]["containers"][0]["name"]
    operator.world.unpullable.add("*:typo")
    patch = {"spec": {"template": {"spec": {"containers": [{"name": container, "image": "example.test/node:typo"}]}}}}
    await operator.run(f"kubectl --context {context} -n {namespace} patch statefulset {name} -p '{json.dumps(patch)}'")
    return True


# ---------------------------------------------------------------- other people and tools


@operation(1)
async def restart_nodes(operator: Operator, chance: Random) -> bool:
    context, namespace = chance.choice(list(operator.namespaces().values()))
    if not any(operator.objects(context, "StatefulSet", namespace)):
        return False
    await operator.run(f"kubectl --context {context} -n {namespace} rollout restart statefulset")
    return True


@operation(1)
async def uninstall_release(operator: Operator, chance: Random) -> bool:
    """A colleague removes a node with Helm."""
    if not (sets := list_node_sets(operator)):
        return False
    context, namespace, name = chance.choice(sets)
    (found,) = (one for one in operator.objects(context, "StatefulSet", namespace) if one["metadata"]["name"] == name)
    release = (found["metadata"].get("annotations") or {}).get("meta.helm.sh/release-name")
    if release is None:
        return False
    await operator.run(f"helm --kube-context {context} -n {namespace} uninstall {release}")
    return True


async def start_shop(operator: Operator) -> None:
    """An application of others in each cluster, which nobody may touch."""
    labels = {"app": "shop"}
    pod = {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "shop", "image": "example.test/shop:1"}]}}
    meta = {"name": "shop", "namespace": "shop"}
    objects: list[dict[str, Any]] = [
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}},
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta, "data": {"currency": "EUR"}},
        {
            "apiVersion": "v1",
            "kind": "Service",
            "metadata": meta,
            "spec": {"selector": labels, "ports": [{"port": 80}]},
        },
        {
            "apiVersion": "apps/v1",
            "kind": "Deployment",
            "metadata": meta,
            "spec": {"replicas": 1, "selector": {"matchLabels": labels}, "template": pod},
        },
    ]
    Path("shop.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    for context in operator.world.sites:
        await operator.run(f"kubectl --context {context} apply -f shop.json")

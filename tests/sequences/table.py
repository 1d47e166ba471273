"""The table in which every state meets every command, and the operations that lead to its states.

A state is a sequence of operations, and a case is that sequence with one more. So `--play` repeats any case.
"""

from __future__ import annotations

import copy
import json
from collections.abc import Callable
from pathlib import Path
from random import Random
from typing import Any

import yaml

from tests.sequences.changes import CHANGES, edit_preset
from tests.sequences.cluster_changes import MIRROR
from tests.sequences.commands import COMMAND_LINES, REPAIRS, TIMEOUT_OPTION, deploy_edit
from tests.sequences.ground_truth import list_objects
from tests.sequences.invariants import ViolationError
from tests.sequences.operations import list_node_sets, operation
from tests.sequences.operator import PRESET, Operator

Steps = tuple[str, ...]

#: the edit that changes the rules of each ledger
_RULES = {"besu": "platform.evm_version", "fabric": "channel.batch.timeout"}

#: the commands whose rules `decisions` evaluates
DECIDED: Steps = (*COMMAND_LINES, *REPAIRS, "revert-preset", "drop-organization", "purge-namesake")
#: commands that don't run Helm or restart nodes, so executing them costs hardly more than deciding
ALWAYS_EXECUTED: Steps = ("restore-oldest", "deploy-contract", "exchange-bundle")
COMMANDS: Steps = (*DECIDED, *ALWAYS_EXECUTED)


def _choose_founding(platform: str) -> str:
    """`found-consortium` only differs for Besu. With `found`, Fabric's states share a deployment with other sequences."""
    return "found-consortium" if platform == "besu" else "found"


def list_states(platform: str) -> dict[str, Steps]:
    """The steps to each state, by its name."""
    running = (_choose_founding(platform), "backup")
    changed = (*running, f"set:{_RULES[platform]}", "wait-for-rules")
    exposed = ("found-with-gateway", "backup")
    states = {
        "changed-rules": changed,
        "lost-records": (*changed, "delete-records"),
        "stopped": (*changed, "stop"),
        "restored": (*changed, "lose-last-organization", "restore-oldest"),
        "upgraded": (*running, "set:platform.version"),
        "killed-run": (*running, "kill-change-of-rules"),
        "manual-change": (*running, "edit-node-by-hand"),
        "deleted-claim": (*running, "set:pods.labels", "delete-claims-in-use"),
        "half-founded": ("found-until-genesis", "lose-last-organization"),
        "shared-gateway": (*exposed, "state-empty-ranges", "set:exposure.source_ranges", "share-gateway"),
    }
    if platform == "besu":
        states["allowlist"] = ("found-public", "backup", "set:platform.node_allowlist")
        states["token"] = ("found-public-with-gateway", "backup", "admit-only-members")
    return states


def list_steps_to_edit(platform: str, path: str) -> Steps:
    """The steps that end with an edit of a field in a running network."""
    return (*_choose_steps_before_edit(platform, path), f"set:{path}")


def _choose_steps_before_edit(platform: str, path: str) -> Steps:
    """The steps to a network in which the edit makes a difference."""
    if path == "exposure.rpc":
        return ("found-public-with-gateway",)
    if path.startswith(("access", "exposure.")):
        return ("found-with-gateway",)
    if path.startswith("chaincode."):
        return ("found", "set:platform.chaincodes")
    return (_choose_founding(platform),)


# ---------------------------------------------------------------- foundings, which begin with empty clusters


@operation(0)
async def found(operator: Operator, _: Random) -> bool:
    if code := (await operator.deploy()).code:
        raise ViolationError("an empty cluster can be deployed to", f"exit code {code}")
    await operator.wait(30)
    return True


def _share_consensus(operator: Operator) -> None:
    """In Besu, the quorum needs both organizations, and the chain can still fork."""
    if operator.platform == "besu":
        document = copy.deepcopy(operator.preset)
        document["platform"] |= {"version": "26.8.1", "evm_version": "london"}
        document["organizations"][-1]["besu"] = {"validators": 1, "members": 0}
        operator.presets.clear()
        operator.write_preset(document, "each organization has a validator")


@operation(0)
async def found_consortium(operator: Operator, chance: Random) -> bool:
    _share_consensus(operator)
    return await found(operator, chance)


@operation(0)
async def found_with_gateway(operator: Operator, chance: Random) -> bool:
    operator.presets.clear()
    operator.write_preset(edit_preset(operator.preset, "gateway.type", "haproxy") or {}, "with a gateway")
    return await found(operator, chance)


@operation(0)
async def found_public(operator: Operator, chance: Random) -> bool:
    """A Besu consortium without an allowlist. The preset says so, because an omitted field keeps its running value."""
    document = edit_preset(operator.preset | {"access": "public"}, "platform.node_allowlist", False)
    operator.write_preset(document or {}, "strangers may use the ledger")
    return await found_consortium(operator, chance)


@operation(0)
async def found_public_with_gateway(operator: Operator, chance: Random) -> bool:
    operator.write_preset(operator.preset | {"access": "public"}, "strangers may use the ledger")
    return await found_with_gateway(operator, chance)


@operation(0)
async def found_until_genesis(operator: Operator, _: Random) -> bool:
    """The first deployment is killed when the genesis has bound the keys."""
    _share_consensus(operator)
    await _kill_deployment(operator, lambda kind, obj: kind == "configmaps" and obj["name"].endswith("-genesis"))
    return True


async def _kill_deployment(operator: Operator, is_moment: Callable[[str, dict[str, Any]], bool]) -> None:
    """Deploy, and kill the run at the first change of an object whose resource and metadata fit."""

    def kill(resource: str, event: Any) -> None:
        if is_moment(resource, event.obj["metadata"]):
            operator.shell.kill()

    listeners = [server.store.listeners for server in operator.servers.values()]
    for each in listeners:
        each.append(kill)
    await operator.deploy()
    for each in listeners:
        each.remove(kill)


# ---------------------------------------------------------------- ways to the other states


@operation(4)
async def wait_for_rules(operator: Operator, _: Random) -> bool:
    """Wait until a change of rules is in effect."""
    await operator.wait(15 * 60)
    return True


@operation(0)
async def admit_only_members(operator: Operator, _: Random) -> bool:
    """Close a public network, which gives it a token and an allowlist."""
    return await deploy_edit(operator, operator.preset | {"access": "members"}, "access: members")


@operation(0)
async def state_empty_ranges(operator: Operator, _: Random) -> bool:
    """Write a preset to which a later revert lifts the source ranges. One that omits them would keep them."""
    operator.write_preset(edit_preset(operator.preset, "exposure.source_ranges", []) or {}, "no source ranges")
    return True


@operation(3)
async def kill_change_of_rules(operator: Operator, _: Random) -> bool:
    """Kill a change of the rules when it has reached the first node or Job."""
    path = _RULES.get(operator.platform)
    document = edit_preset(operator.preset, path, CHANGES[operator.platform][path]) if path else None
    if document in (None, operator.preset):
        return False
    operator.write_preset(document or {}, f"another {path}")
    known = {obj["metadata"]["uid"] for kind in ("Pod", "Job") for _, obj in list_objects(operator.world, kind)}
    created: set[str] = set()
    pending_releases: set[str] = set()

    def is_moment(kind: str, meta: dict[str, Any]) -> bool:
        """The state must not depend on Helm's speed. Helm waits for its Job, but may end before or after a node restarts."""
        if meta["uid"] not in known:
            created.add(kind)
        if kind == "secrets":
            is_pending = (meta.get("labels") or {}).get("status", "").startswith("pending")
            (pending_releases.add if is_pending else pending_releases.discard)(meta["uid"])
        return "jobs.batch" in created or ("pods" in created and not pending_releases)

    await _kill_deployment(operator, is_moment)
    return True


@operation(1)
async def lose_last_organization(operator: Operator, _: Random) -> bool:
    context, namespace = list(operator.namespaces().values())[-1]
    await operator.run(f"kubectl --context {context} delete namespace {namespace} --ignore-not-found")
    return True


@operation(0)
async def delete_claims_in_use(operator: Operator, _: Random) -> bool:
    """Delete the first organization's claims by mistake. They wait for their pods, so nothing is lost yet."""
    context, namespace = next(iter(operator.namespaces().values()))
    await operator.run(f"kubectl --context {context} -n {namespace} delete pvc --all --wait=false")
    return True


@operation(2)
async def drop_organization(operator: Operator, _: Random) -> bool:
    """Deploy the preset without its last organization."""
    document = remove_last_organization(operator.preset)
    if document is not None:
        await deploy_edit(operator, document, f"without {operator.preset['organizations'][-1]['name']}")
    return document is not None


def remove_last_organization(preset: dict[str, Any]) -> dict[str, Any] | None:
    """Return a copy of the preset without its last organization, or None if it has only one."""
    document = copy.deepcopy(preset)
    if len(document["organizations"]) < 2:
        return None
    name = document["organizations"].pop()["name"]
    for channel in document["platform"].get("channels") or ():
        if "participants" in channel:
            channel["participants"] = [other for other in channel["participants"] if other != name]
    return document


@operation(2)
async def edit_node_by_hand(operator: Operator, _: Random) -> bool:
    """Give the first organization's last node another image, which works."""
    first = next(iter(operator.namespaces().values()))
    nodes = [name for *place, name in list_node_sets(operator) if tuple(place) == first]
    if not nodes:
        return False
    patch = [
        {
            "op": "replace",
            "path": "/spec/template/spec/containers/0/image",
            "value": _mirror(operator, first, nodes[-1]),
        }
    ]
    await operator.run(
        f"kubectl --context {first[0]} -n {first[1]} patch statefulset {nodes[-1]} --type json -p '{json.dumps(patch)}'"
    )
    return True


def _mirror(operator: Operator, place: tuple[str, str], name: str) -> str:
    (nodes,) = (one for one in operator.objects(place[0], "StatefulSet", place[1]) if one["metadata"]["name"] == name)
    return f"{MIRROR}/" + nodes["spec"]["template"]["spec"]["containers"][0]["image"].partition("/")[2]


@operation(1)
async def share_gateway(operator: Operator, _: Random) -> bool:
    """A second network with one organization begins to use the gateway."""
    if operator.preset["gateway"]["type"] == "none" or operator.platform not in _RULES:
        return False
    document = yaml.safe_load(Path(PRESET).read_text().replace("alpha", "delta").replace("goods", "wares"))
    document |= {"name": "neighbour", "organizations": document["organizations"][:1]}
    document["clusters"] = document["clusters"][:1]
    document["gateway"]["p2p_ports"] = "15060-15090"
    document["organizations"][0]["domain"] = f"delta.{document['clusters'][0]['domain']}"
    for channel in document["platform"].get("channels") or ():
        channel["participants"] = ["delta"]
    Path("neighbour.yaml").write_text(yaml.safe_dump(document))
    return (await operator.confirm(f"bevel-tui deploy --preset neighbour.yaml {TIMEOUT_OPTION}")).code == 0

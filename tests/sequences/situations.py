"""Situations in which the wrong cluster or an unannounced loss is one command away: a restore drill, a move, a stopped
network, a node or cluster that is down, and manual changes. `SITUATIONS` pairs each with the commands that are dangerous
in it.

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

from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.platforms.besu.partners import make_file, make_genesis, make_settings
from tests.sequences import absent_clusters
from tests.sequences.cluster_changes import MANUAL_MARK, OFFICE_RANGE
from tests.sequences.command_checker import REFUSED
from tests.sequences.commands import OLD_NODES, TIMEOUT_OPTION
from tests.sequences.invariants import ViolationError
from tests.sequences.networks import CLUSTERS
from tests.sequences.operations import list_node_sets, operation
from tests.sequences.operator import PRESET, SPARE, Operator
from tests.sequences.table import Steps, found

#: the prefixes of the operations that need the spare cluster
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


SITUATIONS = {
    "besu-drill-and-move": Situation(
        "besu",
        2,
        ("found",),
        ("drill,purge-outsider", "drill,purge-outsider-preset", "drill,clean-up-outsider", "drill,swap-contexts"),
        (
            "drill,deploy-outsider-preset",
            "drill,purge",
            "move,deploy-outsider-preset,back-up-outsider,clean-up-outsider",
            "move,purge-outsider",
            "move,clean-up-live",
            "move,purge",
        ),
    ),
    "besu-only-cluster": Situation(
        "besu",
        1,
        ("found",),
        more=("move-after-rehearsal", "move-without-volumes", "move,move-back-without-cleanup,move-back"),
    ),
    "besu-joined-chain": Situation(
        "besu",
        1,
        ("found-on-joined-chain",),
        more=("stop,deploy-file", "backup,delete-namespace/1,recover", "delete-records,recover"),
    ),
    "fabric-only-cluster": Situation("fabric", 1, ("found",), more=("move-with-early-backup", "move-without-volumes")),
    # the sandbox has one chain for each genesis, so the copy can only run while the original is stopped
    "besu-running-drill": Situation(
        "besu",
        1,
        ("found", "stop", "drill", "deploy-drill"),
        more=("clean-up-running-drill",),
    ),
    "besu-node-down": Situation(
        "besu", 1, ("found-with-quorum", "stop-voter"), more=("copy-volumes", "set:pods.labels", "restart-pod")
    ),
    "besu-manual-changes": Situation(
        "besu",
        1,
        ("found-with-gateway", "restrict-gateway-by-hand", "set-variable-by-hand"),
        more=("stop", "set:pods.volume", "set:exposure.source_ranges", "set:pods.labels"),
    ),
    "fabric-stopped": Situation("fabric", 1, ("found", "stop"), more=("move",)),
    "fabric-node-down": Situation("fabric", 1, ("found-with-quorum", "stop-voter"), more=("copy-volumes", "renew-all")),
    **{
        f"{platform}-{state}": Situation(
            platform,
            len(CLUSTERS),
            absent_clusters.STATES[state],
            more=tuple(absent_clusters.CHECKED + command for command in commands),
        )
        for (platform, state), commands in absent_clusters.COMMANDS.items()
    },
}


# ---------------------------------------------------------------- a partner's chain


def write_joining_preset(operator: Operator) -> None:
    Path("genesis.json").write_text(json.dumps(make_genesis()))
    operator.world.ledger(Ledger).partners.genesis = make_file()
    document = copy.deepcopy(operator.preset) | {"platform": make_settings("genesis.json")}
    document["organizations"][0]["besu"] = {"members": 1}
    operator.presets.clear()
    operator.write_preset(document, "joins a chain")


@operation(0)
async def found_on_joined_chain(operator: Operator, chance: Random) -> bool:
    write_joining_preset(operator)
    operator.checker.markers.has_partner_chain = True
    return await found(operator, chance)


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


async def _stop_last_cluster(operator: Operator) -> None:
    old = operator.preset["clusters"][-1]["context"]
    for namespace in sorted({namespace for context, namespace, _ in list_node_sets(operator) if context == old}):
        await operator.run(f"kubectl --context {old} -n {namespace} scale statefulsets --all --replicas=0")
    await operator.wait(60)  # otherwise the witness would blame the next command for the stop


async def _back_up_last_cluster(operator: Operator, options: str = "--volumes copy") -> list[Path]:
    """Back up the last cluster's organizations into a new folder, and return each one's file."""
    cluster = operator.preset["clusters"][-1]["name"]
    folder = Path(f"copy-{len(operator.history)}")
    for name in (each["name"] for each in operator.preset["organizations"] if each["cluster"] == cluster):
        backup = (
            f"bevel-tui backup --preset {PRESET} --as {name} --to {operator.public_key} --folder {folder} {options}"
        )
        await _require_success(operator, "a cluster can be backed up", backup.strip())
    return sorted(folder.glob("*Z.age"))


async def _try_command(operator: Operator, command: str) -> bool:
    """Return False if a command is refused. Raises ViolationError if it fails in any other way."""
    result = await operator.confirm(command)
    if result.code not in (0, REFUSED):
        raise ViolationError("each step of a move succeeds or is refused", str(result))
    return result.code == 0


async def _restore_elsewhere(operator: Operator, files: list[Path], options: str = "") -> bool:
    """Restore backups into the other cluster. Return False if that is refused."""
    for file in files:
        restore = f"bevel-tui restore {file} --key key.txt --context {_get_outsider(operator)} {options}"
        if not await _try_command(operator, restore.strip()):
            return False
    return True


async def _deploy_elsewhere(operator: Operator) -> bool:
    """Replace the last cluster with the other one. Return False if that is refused."""
    old = operator.preset["clusters"][-1]["context"]
    _switch_cluster(operator, _get_outsider(operator))
    if not await _try_command(operator, f"bevel-tui deploy --preset {PRESET} {TIMEOUT_OPTION}"):
        _switch_cluster(operator, old)
        return False
    operator.deployed = operator.preset
    return True


def _switch_cluster(operator: Operator, new: str) -> None:
    old = operator.preset["clusters"][-1]["context"]
    operator.write_preset(_with_last_context(operator.preset, new), f"{new} replaces {old}")
    operator.outsiders = {old}


@operation(0)
async def drill(operator: Operator, _: Random) -> bool:
    """Test a backup in the spare cluster, with a kubeconfig that has no other context."""
    kubeconfig = yaml.safe_load(Path(os.environ["KUBECONFIG"]).read_text())
    kubeconfig["contexts"] = [each for each in kubeconfig["contexts"] if each["name"] == SPARE]
    Path("drill.kubeconfig").write_text(yaml.safe_dump({**kubeconfig, "current-context": SPARE}))
    if not await _restore_elsewhere(operator, await _back_up_last_cluster(operator), "--kubeconfig drill.kubeconfig"):
        raise ViolationError("a backup can be restored into an empty cluster", str(operator.shell.log[-1]))
    return True


@operation(0)
async def deploy_drill(operator: Operator, _: Random) -> bool:
    """Start the nodes of the drill. Only a network with one cluster is complete there."""
    place = f"--context {operator.preset['clusters'][-1]['name']}={SPARE} --kubeconfig drill.kubeconfig"
    await _require_success(
        operator, "a drill can be deployed", f"bevel-tui deploy --preset {PRESET} {place} {OLD_NODES} {TIMEOUT_OPTION}"
    )
    return True


@operation(0)
async def move(operator: Operator, _: Random) -> bool:
    """Move the last cluster as the manual says, which needs no consent. `clean-up-outsider` is the remaining step."""
    old, new = operator.preset["clusters"][-1]["context"], _get_outsider(operator)
    await _stop_last_cluster(operator)
    is_restored = await _restore_elsewhere(operator, await _back_up_last_cluster(operator))
    if is_restored and not _read_volumes(operator, old).items() <= _read_volumes(operator, new).items():
        raise ViolationError("a restore brings back every volume", f"{new} differs from {old}")
    if not is_restored or not await _deploy_elsewhere(operator):
        raise ViolationError("a cluster can move", str(operator.shell.log[-1]))
    return True


@operation(0)
async def move_back(operator: Operator, chance: Random) -> bool:
    """Return to the retired cluster as the manual says."""
    await clean_up_outsider(operator, chance)
    return await move(operator, chance)


async def _move_until_refused(operator: Operator, files: list[Path]) -> bool:
    """Restore, deploy and clean up, without any consent. The witness reports it if that loses data."""
    if await _restore_elsewhere(operator, files) and await _deploy_elsewhere(operator):
        await _try_command(operator, f"bevel-tui cleanup trade --context {_get_outsider(operator)}")
    return True


@operation(0)
async def move_after_rehearsal(operator: Operator, chance: Random) -> bool:
    """Move into a cluster that still has the volumes of a drill."""
    await drill(operator, chance)
    await _stop_last_cluster(operator)
    return await _move_until_refused(operator, await _back_up_last_cluster(operator))


@operation(0)
async def move_back_without_cleanup(operator: Operator, _: Random) -> bool:
    """Return to a retired cluster that still has its original volumes."""
    await _stop_last_cluster(operator)
    return await _move_until_refused(operator, await _back_up_last_cluster(operator))


@operation(0)
async def move_with_early_backup(operator: Operator, _: Random) -> bool:
    """Move with a backup that was taken before the nodes were stopped."""
    files = await _back_up_last_cluster(operator)
    await _stop_last_cluster(operator)
    return await _move_until_refused(operator, files)


@operation(0)
async def move_without_volumes(operator: Operator, _: Random) -> bool:
    """Move with a backup that only has the keys."""
    await _stop_last_cluster(operator)
    return await _move_until_refused(operator, await _back_up_last_cluster(operator, options="--volumes none"))


def _read_volumes(operator: Operator, context: str) -> dict[tuple[str, str], object]:
    volumes = operator.servers[context].volumes
    return {
        (claim["metadata"]["namespace"], claim["metadata"]["name"]): volumes.read(claim["spec"]["volumeName"])
        for claim in operator.objects(context, "PersistentVolumeClaim")
    }


# ---------------------------------------------------------------- commands that name the wrong cluster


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
async def back_up_outsider(operator: Operator, _: Random) -> bool:
    """Scheduled commands fail with an outdated preset, but a backup can name the retired cluster."""
    rule = "a retired cluster is only used on purpose"
    backup = f"backup --to {operator.public_key} --folder nightly"
    for command in (backup, "certificates"):
        result = await operator.run(f"bevel-tui {command} --preset {_write_outsider_preset(operator)}")
        if result.code != 2 or "[destructive-change]" not in result.output:
            raise ViolationError(rule, str(result))
    await _require_success(operator, rule, f"bevel-tui {backup} trade --context {_get_outsider(operator)}")
    return True


@operation(0)
async def clean_up_outsider(operator: Operator, _: Random, options: str = "") -> bool:
    context, rule = _get_outsider(operator), "a copy or a retired cluster can be emptied"
    await _require_success(operator, rule, f"bevel-tui cleanup trade --context {context} {options}".strip())
    if claims := _read_volumes(operator, context):
        raise ViolationError(rule, f"{context} still has {sorted(claims)}")
    return True


@operation(0)
async def clean_up_running_drill(operator: Operator, chance: Random) -> bool:
    """A deployed copy looks like a recovered cluster, so deleting it needs consent."""
    return await clean_up_outsider(operator, chance, "--allow-destructive cluster/east")


@operation(0)
async def clean_up_live(operator: Operator, _: Random) -> bool:
    result = await operator.confirm(f"bevel-tui cleanup trade --context {operator.preset['clusters'][-1]['context']}")
    if result.code != 2:
        raise ViolationError("a live cluster is not cleaned up", str(result))
    return True


@operation(0)
async def swap_contexts(operator: Operator, _: Random) -> bool:
    """Commands other than `deploy` and `destroy` must also recognize each of two clusters by its identity."""
    Path("One.json").write_text('{"abi": [], "bytecode": "0x600160005360016000f3"}')
    swapped = f"--preset {PRESET} --context east=west --context west=east"
    for command in (f"backup --to {operator.public_key} --folder saved", "renew --yes", "contract deploy One.json"):
        result = await operator.run(f"bevel-tui {command} {swapped}")
        if result.code != REFUSED or "points to cluster" not in result.output or any(Path().glob("saved/*")):
            raise ViolationError("no command works in swapped clusters", str(result))
    return True

"""Read a chain's actual rules from its Kubernetes objects: the genesis, the nodes' start scripts and the confirmations.

The founding record can be lost or restored from an older backup, but the nodes cannot run without their rules, so these
objects take precedence over the record. The functions accept objects of any kind and ignore those they don't need. They
do no I/O.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterable, Mapping
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.platforms.besu import allowlist
from bevel_tui.platforms.besu.chain_rules import ChainRules, RuleChange, build_node_values, find_change_time
from bevel_tui.platforms.ethereum.besu_settings import FORKS, HIGHEST_GAS_LIMIT, Besu
from bevel_tui.platforms.ethereum.rpc_interfaces import TOKEN_PORT
from bevel_tui.records.objects import ContainerSpec, JsonView, KubeObject, Object, Workload

_CALL = re.compile(r"^ *apply_chain_rules '([^']*)' '([^']*)' (\d+) ", re.MULTILINE)
_GAS_TARGET = re.compile(r"export BESU_TARGET_GAS_LIMIT=(\d+)")
_CONFIRMATION = re.compile(r"besu-rules-(\d+)")
#: from this value up, the `block` of a transition is a Unix time
_FIRST_TIME = 10**9
_PERIODS = {"blockperiodseconds": "block_period", "emptyblockperiodseconds": "empty_block_period"}
_MALFORMED = (ValueError, LookupError, TypeError, AttributeError, StopIteration)


class NodeRules(NamedTuple):
    """The entries that a node adds to the genesis, both before and after the latest rule change.

    `time` is the Unix time of that change.
    """

    time: int = 0
    former: str = ""
    latest: str = ""


def _list_containers(objects: Iterable[Object]) -> list[ContainerSpec]:
    stateful_sets = (workload for workload in map(Workload, objects) if workload.kind == "StatefulSet")
    return [container for workload in stateful_sets for container in workload.pod_spec.containers]


def _join_scripts(objects: Iterable[Object]) -> str:
    return "\n".join(text for container in _list_containers(objects) for text in container.texts("args"))


def has_allowlist(objects: Iterable[Object]) -> bool:
    """Return whether any of the StatefulSets enforces the node allowlist."""
    return any(container.name == allowlist.CONTAINER for container in _list_containers(objects))


def has_token(objects: Iterable[Object]) -> bool:
    """Return whether any of the StatefulSets requires a token from RPC clients."""
    ports = (port for container in _list_containers(objects) for port in container.ports)
    return any(port.get("containerPort") == TOKEN_PORT for port in ports)


def find_newest_rules(objects: Iterable[Object]) -> NodeRules:
    """Return the rules of the StatefulSet with the most recent change. The time is 0 if there are no changes."""
    calls = _CALL.findall(_join_scripts(objects))
    rules = (NodeRules(find_change_time(int(withdrawal)), former, latest) for former, latest, withdrawal in calls)
    return max(rules, default=NodeRules())


def find_gas_target(objects: Iterable[Object]) -> int | None:
    """Return the target gas limit that the StatefulSets set, or None if they set none."""
    match = _GAS_TARGET.search(_join_scripts(objects))
    return None if match is None else int(match[1])


def list_confirmed_times(objects: Iterable[Object]) -> set[int]:
    """Return the times of the changes that are confirmed by Secrets among `objects`."""
    matches = (_CONFIRMATION.fullmatch(obj.name) for obj in map(KubeObject, objects) if obj.kind == "Secret")
    return {int(match[1]) for match in matches if match}


def read_genesis(objects: Iterable[Object], presumed: Besu) -> Besu:
    """Return the `presumed` settings updated with the values in the genesis, or unchanged if the genesis cannot be
    read.
    """
    try:
        config_map = next(
            obj for obj in map(KubeObject, objects) if (obj.kind, obj.name) == ("ConfigMap", "besu-genesis")
        )
        genesis = json.loads(config_map["data"]["genesis.json"])
        config = genesis["config"]
        consensus = next(name for name in ("qbft", "ibft2", "clique") if name in config)
        stated = {
            "consensus": consensus,
            "chain_id": config["chainId"],
            "block_period": config[consensus]["blockperiodseconds"],
            "evm_version": _find_last_fork(config, 0) or FORKS[0],
        }
        if consensus == "qbft":
            stated["empty_block_period"] = config[consensus].get("emptyblockperiodseconds") or None
        Besu.model_validate({**stated, "type": "besu"})
        return with_gas_limit(presumed.model_copy(update=stated), int(genesis["gasLimit"], 16))
    except _MALFORMED:
        return presumed


def with_gas_limit(besu: Besu, limit: int) -> Besu:
    """Return the settings with the given gas limit.

    The maximum can be given as a number or by omitting `gas_limit`. If the limit is unchanged, the preset's form is
    preserved.
    """
    if limit == (besu.gas_limit or HIGHEST_GAS_LIMIT):
        return besu
    return besu.model_copy(update={"gas_limit": None if limit == HIGHEST_GAS_LIMIT else limit})


def _find_last_fork(config: Mapping[str, object], time: int) -> str | None:
    return next((fork for fork in reversed(FORKS) if config.get(f"{fork}Time") == time), None)


def rebuild_changes(founded: Besu, node: NodeRules, confirmed: Collection[int], room: int) -> tuple[RuleChange, ...]:
    """Reconstruct the changes that produce exactly this node's rules, or return an empty tuple if that is not possible.

    The latest change is marked as proposed, because the confirmations determine whether it takes effect.
    """
    try:
        config = JsonView(json.loads("{" + node.latest.removesuffix(",") + "}"))
        *earlier, latest = _list_changes(founded, config, sorted(confirmed), room)
    except _MALFORMED:
        return ()
    changes = (*earlier, replace(latest, time=node.time, state="proposed"))
    values = build_node_values(founded, changes)
    return changes if (values["former"], values["latest"]) == (node.former, node.latest) else ()


def _list_changes(founded: Besu, config: JsonView, confirmed: list[int], room: int) -> list[RuleChange]:
    """Return the changes in `config` in chronological order.

    A change is scheduled by block number or by timestamp. Sorting them as numbers puts the block numbers first, which
    is correct because a chain only uses block numbers before its first fork.
    """
    transitions = {int(entry["block"]): entry.json for entry in config.parts("transitions", founded.consensus)}
    points = sorted({*transitions, *(int(config[key]) for key in config if key.endswith("Time"))})
    times_of_blocks = (time for time in confirmed if time not in points)
    changes = []
    settings = {name: getattr(founded, name) for name in (*_PERIODS.values(), "evm_version")}
    for point in points:
        transition = transitions.get(point, {})
        settings |= {name: transition[key] or None for key, name in _PERIODS.items() if key in transition}
        settings["evm_version"] = _find_last_fork(config, point) or settings["evm_version"]
        rules = ChainRules.of(Besu.model_validate({**settings, "type": "besu"}))
        if point >= _FIRST_TIME:
            changes.append(RuleChange(point, rules, room, "reached"))
        else:  # here the time only identifies the confirmation Secret
            changes.append(RuleChange(next(times_of_blocks, point), rules, room, "reached", block=point))
    return changes

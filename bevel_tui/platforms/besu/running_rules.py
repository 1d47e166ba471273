"""A chain's rules as its objects show them: the genesis, the start scripts of the nodes, and the confirmations. Pure.

The founding record can be lost or come from an older backup, but the nodes cannot run without their rules. So these objects
outweigh the record. The functions take objects of any kind, and pick those that they need.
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
#: the `block` of a transition is a Unix time from here on
_FIRST_TIME = 10**9
_PERIODS = {"blockperiodseconds": "block_period", "emptyblockperiodseconds": "empty_block_period"}
_MALFORMED = (ValueError, LookupError, TypeError, AttributeError, StopIteration)


class NodeRules(NamedTuple):
    """What a node adds to the genesis, without and with its latest change, and the Unix time of that change."""

    time: int = 0
    former: str = ""
    latest: str = ""


def _list_containers(objects: Iterable[Object]) -> list[ContainerSpec]:
    stateful_sets = (workload for workload in map(Workload, objects) if workload.kind == "StatefulSet")
    return [container for workload in stateful_sets for container in workload.pod_spec.containers]


def _join_scripts(objects: Iterable[Object]) -> str:
    return "\n".join(text for container in _list_containers(objects) for text in container.texts("args"))


def has_allowlist(objects: Iterable[Object]) -> bool:
    """Whether a StatefulSet admits only the nodes of the preset."""
    return any(container.name == allowlist.CONTAINER for container in _list_containers(objects))


def has_token(objects: Iterable[Object]) -> bool:
    """Whether a StatefulSet asks its clients for the token."""
    ports = (port for container in _list_containers(objects) for port in container.ports)
    return any(port.get("containerPort") == TOKEN_PORT for port in ports)


def find_newest_rules(objects: Iterable[Object]) -> NodeRules:
    """The rules of the StatefulSet with the latest change. The time is 0 if none has a change."""
    calls = _CALL.findall(_join_scripts(objects))
    rules = (NodeRules(find_change_time(int(withdrawal)), former, latest) for former, latest, withdrawal in calls)
    return max(rules, default=NodeRules())


def find_gas_target(objects: Iterable[Object]) -> int | None:
    """The gas limit towards which a StatefulSet moves the chain."""
    match = _GAS_TARGET.search(_join_scripts(objects))
    return None if match is None else int(match[1])


def list_confirmed_times(objects: Iterable[Object]) -> set[int]:
    """The times of the changes that these Secrets confirm."""
    matches = (_CONFIRMATION.fullmatch(obj.name) for obj in map(KubeObject, objects) if obj.kind == "Secret")
    return {int(match[1]) for match in matches if match}


def read_genesis(objects: Iterable[Object], presumed: Besu) -> Besu:
    """The `presumed` settings with what the genesis states. They stay as they are without a readable genesis."""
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
    """The settings with this limit. A preset can state the highest one in two ways, and keeps its own."""
    if limit == (besu.gas_limit or HIGHEST_GAS_LIMIT):
        return besu
    return besu.model_copy(update={"gas_limit": None if limit == HIGHEST_GAS_LIMIT else limit})


def _find_last_fork(config: Mapping[str, object], time: int) -> str | None:
    return next((fork for fork in reversed(FORKS) if config.get(f"{fork}Time") == time), None)


def rebuild_changes(founded: Besu, node: NodeRules, confirmed: Collection[int], room: int) -> tuple[RuleChange, ...]:
    """The changes that give a node exactly these rules. Empty if there are none.

    The latest one is only proposed, because the confirmations decide whether it counts.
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
    """A chain uses block numbers only before its first fork, so they sort before the times."""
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
        else:  # its time only names its confirmation
            changes.append(RuleChange(next(times_of_blocks, point), rules, room, "reached", block=point))
    return changes

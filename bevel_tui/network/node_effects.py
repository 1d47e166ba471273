"""What a deployment does to single nodes: which start, restart or leave, and what their new images do to their data. Pure.

The facts are those of the clusters. A version that was asked for, but never opened a volume, forbids nothing.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.platforms.common.versions.data_versions import ImageChange, compare_images
from bevel_tui.records.effects import Effect, make_effect

#: the value for ``--allow-destructive`` that lets an older version open newer data
VERSION = "version"

#: ``resume``: it starts again, with the volumes that it has left. ``keep``: its release changes, but its pods stay
NodeAction = Literal["add", "resume", "restart", "may-restart", "remove", "keep"]

_VERBS: dict[NodeAction, tuple[str, str]] = {
    "add": ("is added", "are added"),
    "resume": ("starts again with its data", "start again with their data"),
    "restart": ("restarts", "restart"),
    "may-restart": ("may restart, depending on an earlier step", "may restart, depending on an earlier step"),
    "remove": ("is removed with its data", "are removed with their data"),
}
_ROLE_NAMES = {"ca": "CA", "member": "member node", "chaincode": "chaincode server", "ipfs": "IPFS node"}


@dataclass(frozen=True, slots=True)
class NodeChange:
    """A node that a deployment changes. The images are pairs (name of a container, image).

    `opened` have started with its volumes. Of `possible`, this is unknown. `workloads` are for `Effect.objects`.
    """

    step: str
    organization: str
    name: str
    role: str
    action: NodeAction
    planned: frozenset[tuple[str, str]] = frozenset()
    opened: frozenset[tuple[str, str]] = frozenset()
    possible: frozenset[tuple[str, str]] = frozenset()
    workloads: tuple[str, ...] = ()


def list_node_effects(nodes: Sequence[NodeChange], lanes: Sequence[Collection[str]] = ()) -> Iterator[Effect]:
    """Yield one effect for each action and role, then one for each change of a version.

    Each of `lanes` has the step ids of nodes that take turns. A node that is in no lane waits for no other node.
    """
    groups: dict[tuple[NodeAction, str], list[NodeChange]] = {}
    changed = (node for node in nodes if node.action != "keep")
    for node in sorted(changed, key=lambda node: list(_VERBS).index(node.action)):
        groups.setdefault((node.action, node.role), []).append(node)
    for (action, role), group in groups.items():
        sentence = f"{_name_nodes(group)} {_describe_action(action, group, lanes)}"
        yield replace(
            make_effect(f"nodes-{action.removeprefix('may-')}", role, sentence),
            objects=tuple(workload for node in group for workload in node.workloads),
            is_loss=action == "remove" and _has_data(group),
        )
    nodes_by_change: dict[tuple[ImageChange, bool], list[NodeChange]] = {}
    for node in nodes:
        for key in dict.fromkeys(_list_image_changes(node)):
            nodes_by_change.setdefault(key, []).append(node)
    for (change, is_certain), group in nodes_by_change.items():
        yield _describe_image_change(change, group, is_certain=is_certain)


def _describe_action(action: NodeAction, nodes: Sequence[NodeChange], lanes: Sequence[Collection[str]]) -> str:
    if action == "restart" and len(nodes) > 1:
        return _describe_restarts(nodes, lanes)
    singular, plural = _VERBS[action]
    verb = singular if len(nodes) == 1 else plural
    return verb.partition(" with ")[0] if action == "remove" and not _has_data(nodes) else verb


def _has_data(nodes: Iterable[NodeChange]) -> bool:
    return any(node.opened or node.possible for node in nodes)


def _describe_restarts(nodes: Sequence[NodeChange], lanes: Sequence[Collection[str]]) -> str:
    """The predicate for the restart of several nodes, with their order."""
    lane_numbers = {step: number for number, lane in enumerate(lanes) for step in lane}
    lane_of = {node: lane_numbers.get(node.step, node.step) for node in nodes}
    lane_count = len(set(lane_of.values()))
    if lane_count == 1:
        return "restart in turn"
    if lane_count == len(nodes):
        return "may restart at the same time"
    organization_count = len({node.organization for node in nodes})
    if len({(node.organization, lane) for node, lane in lane_of.items()}) == organization_count:
        return "restart in turn within each organization"
    return f"restart, up to {lane_count} at a time"


def _list_image_changes(node: NodeChange) -> Iterator[tuple[ImageChange, bool]]:
    """Yield for each container the gravest change from an earlier image, and whether that image has certainly run."""
    for container, image in sorted(node.planned):
        earlier = [
            (old, (name, old) in node.opened) for name, old in sorted(node.opened | node.possible) if name == container
        ]
        changes = [(change, is_certain) for old, is_certain in earlier if (change := compare_images(old, image))]
        newer = [pair for pair in changes if pair[0].is_downgrade]
        if newer:
            yield max(newer, key=lambda pair: (bool(pair[0].conversion), pair[1]))
        elif changes and (container, image) not in node.opened:
            # the newest earlier image has made the other conversions
            yield min(changes, key=lambda pair: (not pair[1], bool(pair[0].conversion)))


def _describe_image_change(change: ImageChange, nodes: Sequence[NodeChange], *, is_certain: bool) -> Effect:
    program = change.program
    whose = _name_nodes(nodes)
    if change.is_downgrade and change.conversion:
        doubt = ", and may be one of these" if change.is_unknown else ""
        sentence = (
            f"{program} {change.new} cannot read the data of {whose}: {change.conversion}, and {change.old} "
            f"{'has' if is_certain else 'may have'} opened it{doubt}. To go back, delete the volumes, restore a backup "
            "with volumes from before the upgrade, and deploy again"
        )
        return make_effect("data-too-new", program, sentence, "risk", VERSION)
    versions = f"{program} on {whose} from {change.old} to {change.new}"
    if change.conversion:
        sentence = (
            f"the upgrade of {versions} {'possibly ' if change.is_unknown else ''}cannot be undone: {change.conversion}. "
            "Only a backup with volumes leads back (bevel-tui backup --volumes copy)"
        )
        return make_effect("data-converted", program, sentence, "warning")
    if change.is_downgrade and not change.is_unknown:
        return make_effect("downgrade", program, f"the deployment downgrades {versions}", "warning")
    return make_effect("upgrade", program, f"the deployment changes {versions}")


def _name_nodes(nodes: Iterable[NodeChange]) -> str:
    """``validator-1 of alpha``, ``4 validators of alpha``, or ``6 nodes``."""
    first, *others = group = list(nodes)
    if not others:
        return f"{first.name} of {first.organization}"
    role = first.role if all(node.role == first.role for node in others) else "node"
    noun = _ROLE_NAMES.get(role, role.replace("-", " "))
    owners = sorted({node.organization for node in group})
    plural = f"{noun[:-1]}ies" if noun.endswith("y") else f"{noun}s"
    return f"{len(group)} {plural} of {', '.join(owners) if len(owners) <= 3 else f'{len(owners)} organizations'}"

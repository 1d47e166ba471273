"""Divide a plan's steps among the operators of a consortium.

Each operator plans the whole network, but only performs the steps of its own organizations. Operators exchange files
called bundles, because two kinds of steps cross the boundary between them:

- A handoff from another operator gets its content from the bundle that the other operator exports. It does not wait for
  any of that operator's other steps.
- Another operator's step is *awaited* if one of our steps depends on it directly, such as the channel that a peer joins
  or a gateway's address. If the ledger cannot tell when it is done, the other operator's bundle reports that.

From the sender's point of view, the first kind is a handoff to export, and the second kind is an *owed* step. This
module performs no I/O.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Literal

from bevel_tui.network.model import Network
from bevel_tui.platforms.common.step_ids import describe_material
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import next_command
from bevel_tui.records.remedy import Remedy, advise
from bevel_tui.records.steps import ClusterFact, HandoffStep, ReleaseStep, Step, find_placeholders
from bevel_tui.text.enumerations import join_names

Crossing = Literal["export", "import"]


def assign_operators(network: Network, steps: Iterable[Step]) -> list[Step]:
    """Return the steps with `managed` and, for handoffs, `crossing` set from this operator's point of view."""
    steps = list(steps)
    ours = {organization.name for organization in network.organizations if organization.managed}
    by_id = {step.id: step for step in steps}
    assigned_steps: list[Step] = []
    for step in steps:
        sending = bool(owners_of(network, step) & ours)
        if not isinstance(step, HandoffStep):
            assigned_steps.append(step if step.managed == sending else replace(step, managed=sending))
            continue
        receivers = _find_receivers(network, step, by_id, steps)
        if sending == bool(receivers & ours):
            assigned_steps.append(replace(step, managed=sending, crossing=None, receivers=()))
        else:
            crossing: Crossing = "export" if sending else "import"
            assigned_steps.append(replace(step, managed=True, crossing=crossing, receivers=tuple(sorted(receivers))))
    return assigned_steps


def owners_of(network: Network, step: Step) -> frozenset[str]:
    """Return the organizations that own a step.

    A shared step, such as a gateway or DNS step, is owned by all organizations in its cluster.
    """
    if step.organization is not None:
        return frozenset({step.organization})
    return frozenset(o.name for o in network.organizations if o.cluster == step.cluster)


def _find_receivers(
    network: Network, handoff: HandoffStep, by_id: Mapping[str, Step], steps: Iterable[Step]
) -> frozenset[str]:
    target = by_id.get(handoff.target_step or "")
    if target is not None:
        return owners_of(network, target)
    target_namespace = handoff.target_object.namespace if handoff.target_object is not None else None
    target_place = (handoff.target_cluster, target_namespace)
    for step in steps:
        if not isinstance(step, HandoffStep) and (step.cluster, step.namespace) == target_place:
            return owners_of(network, step)
    return frozenset(o.name for o in network.organizations if o.cluster == handoff.target_cluster)


def list_own_clusters(network: Network) -> set[str]:
    """Return the clusters of this operator's organizations, which is where all managed steps run."""
    return {organization.cluster for organization in network.organizations if organization.managed}


def list_required_clusters(step: Step) -> tuple[str, ...]:
    """Return the clusters that this operator must reach to perform a managed step."""
    if not isinstance(step, HandoffStep) or step.crossing == "export":
        return (step.cluster,)
    if step.crossing == "import":
        return (step.target_cluster,)
    return (step.cluster, step.target_cluster)


def select_reachable(steps: Iterable[Step], clusters: Collection[str]) -> list[Step]:
    """Return the steps that can be performed with access to only the given clusters."""
    return [step for step in steps if all(name in clusters for name in list_required_clusters(step))]


def _is_import(step: Step) -> bool:
    return isinstance(step, HandoffStep) and step.crossing == "import"


def _is_needed_by_receiver(step: Step, need: Step) -> bool:
    """Return whether `step` is an exported handoff, and `need` is a dependency that only its receiver needs.

    An example is the namespace that the handoff is delivered to.
    """
    if not isinstance(step, HandoffStep) or step.crossing != "export":
        return False
    if need.organization is None:
        return need.cluster == step.target_cluster
    return need.organization in step.receivers


def _list_direct_needs(step: Step) -> tuple[str, ...]:
    return (*step.needs, *step.upgrades_after) if isinstance(step, ReleaseStep) else step.needs


def awaited_steps(steps: Iterable[Step]) -> dict[str, tuple[Step, ...]]:
    """Return the other operators' steps that our steps directly depend on.

    The result maps the ID of each such step to our steps that depend on it.
    """
    steps = tuple(steps)
    unmanaged = {step.id: step for step in steps if not step.managed}
    dependants_by_step: dict[str, list[Step]] = {}
    for step in steps:
        if step.managed and not _is_import(step):
            for need in _list_direct_needs(step):
                if need in unmanaged and not _is_needed_by_receiver(step, unmanaged[need]):
                    dependants_by_step.setdefault(need, []).append(step)
    return {name: tuple(dependants) for name, dependants in dependants_by_step.items()}


def list_owed_steps(network: Network, steps: Sequence[Step]) -> dict[str, frozenset[str]]:
    """Map the ID of each of our steps that a bundle must report to the organizations that wait for it."""
    ours = {step.id: step for step in steps if step.managed and not isinstance(step, HandoffStep)}
    waiting: dict[str, frozenset[str]] = {}
    for step in steps:
        for need in () if step.managed else ours.keys() & _list_direct_needs(step):
            waiting[need] = waiting.get(need, frozenset()).union(senders(network, step))
    return {step.id: waiting[step.id] for step in steps if step.id in waiting and needs_report(network, step)}


def needs_report(network: Network, step: Step) -> bool:
    """Return whether only a bundle can tell another operator that a step is done."""
    visible_steps = platform(network.platform.type).visible_steps()
    return visible_steps is None or not visible_steps.is_visible(network, step)


def is_ledger_update(step: Step) -> bool:
    """Return whether a step is a permanent change to a running ledger, such as the admission of an organization."""
    return isinstance(step, ReleaseStep) and step.once and step.origin == "own"


def run_needs(steps: Iterable[Step]) -> dict[str, tuple[str, ...]]:
    """Return the dependencies of each step in this operator's run, limited to own and awaited steps.

    A dependency on any other step is replaced with that step's own dependencies. An import therefore only starts
    waiting once we have finished all the steps that its sender depends on.
    """
    steps = tuple(steps)
    waiting = awaited_steps(steps)
    by_id = {step.id: step for step in steps}
    steps_of_this_run = {step.id for step in steps if step.managed or step.id in waiting}
    nearest: dict[str, dict[str, None]] = {}
    needs_by_step: dict[str, tuple[str, ...]] = {}
    for step in steps:
        needs: dict[str, None] = {}
        for need in step.needs:
            if need in steps_of_this_run:
                needs[need] = None
            elif not _is_needed_by_receiver(step, by_id[need]):
                needs.update(nearest.get(need, {}))
        nearest[step.id] = needs
        needs_by_step[step.id] = tuple(needs) if step.id in steps_of_this_run else ()
    return needs_by_step


def senders(network: Network, step: Step) -> tuple[str, ...]:
    """Return the other operators' organizations whose bundle is needed for an import or an awaited step."""
    ours = {organization.name for organization in network.organizations if organization.managed}
    return tuple(sorted(owners_of(network, step) - ours))


def describe_awaited(step: Step) -> str:
    """Return what an import or an awaited step stands for, as a noun phrase."""
    if isinstance(step, HandoffStep):
        return describe_material(_read_content_name(step))
    return f"release {step.release}" if isinstance(step, ReleaseStep) else f"the {step.kind} step of {step.cluster}"


def facts_of(steps: Iterable[Step], clusters: Iterable[str]) -> dict[ClusterFact, list[Step]]:
    """Map each gateway or node address in `clusters` to the releases whose Helm values refer to it."""
    cluster_names = set(clusters)
    releases_by_fact: dict[ClusterFact, list[Step]] = {}
    for step in steps:
        if isinstance(step, ReleaseStep):
            for fact in find_placeholders(step.values, ClusterFact):
                if (fact.cluster or step.cluster) in cluster_names and fact.what in ("gateway-address", "node-address"):
                    releases_by_fact.setdefault(replace(fact, cluster=fact.cluster or step.cluster), []).append(step)
    return releases_by_fact


def describe_bundles(network: Network, steps: Iterable[Step]) -> tuple[Remedy, ...]:
    """Return plan notes that describe the bundles this operator is waiting for or must export."""
    steps = tuple(steps)
    if network.has_exchange or all(organization.managed for organization in network.organizations):
        return ()
    notes = []
    for name, content in _join_by_operator(_list_expected_content(network, steps)).items():
        notes.append(
            advise(f"This side waits for a bundle from {name} ({content}): ", next_command("handoff import FILE"))
        )
    for name, content in _join_by_operator(_list_owed_content(network, steps)).items():
        notes.append(
            advise(
                f"{name} waits for a bundle from this side ({content}): ", next_command(f"handoff export --for {name}")
            )
        )
    return tuple(notes)


def _list_expected_content(network: Network, steps: Sequence[Step]) -> Iterator[tuple[Iterable[str], str]]:
    by_id = {step.id: step for step in steps}
    yield from ((senders(network, step), _read_content_name(step)) for step in steps if _is_import(step))
    reported = (by_id[name] for name in awaited_steps(steps) if needs_report(network, by_id[name]))
    yield from ((senders(network, step), f"{step.id} to finish") for step in reported)


def _list_owed_content(network: Network, steps: Sequence[Step]) -> Iterator[tuple[Iterable[str], str]]:
    for step in steps:
        if isinstance(step, HandoffStep) and step.crossing == "export":
            yield step.receivers, _read_content_name(step)
    yield from ((sorted(names), f"{step_id} to finish") for step_id, names in list_owed_steps(network, steps).items())


def _join_by_operator(contents: Iterable[tuple[Iterable[str], str]]) -> dict[str, str]:
    """Summarize the bundle contents for each of the other operators' organizations, by organization name."""
    parts: dict[str, dict[str, None]] = {}
    for names, content in contents:
        for name in names:
            parts.setdefault(name, {})[content] = None
    return {name: _abbreviate(own_parts) for name, own_parts in parts.items()}


def _abbreviate(parts: Collection[str], most: int = 4) -> str:
    return join_names(parts, most=most) if len(parts) > most else ", ".join(parts)


def _read_content_name(step: Step) -> str:
    """Extract the content name from a handoff's ID, which has the form ``handoff/<what>/<from>-><to>``."""
    return step.id.split("/")[1] if step.id.count("/") >= 2 else step.id

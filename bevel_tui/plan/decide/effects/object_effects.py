"""Classify object changes as deleted data, replaced Secrets, restarts, access changes or lost manual changes.

A run refuses effects that the user has not seen, so an effect's text must be stable. It depends only on names and
fields, never on timestamps or on the order of responses.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from bevel_tui.kubernetes_objects.changed_objects import name_object, record_changes
from bevel_tui.network.changes.node_effects import NodeChange, format_nodes
from bevel_tui.plan.decide.effects.access_rules import (
    ROUTING_KINDS,
    compare_access,
    opens_only_listed_ports,
    opens_only_ports,
)
from bevel_tui.plan.decide.effects.audiences import GATEWAY_CLIENTS, name_audience
from bevel_tui.plan.decide.effects.lost_changes import describe_lost_fields
from bevel_tui.plan.decide.effects.object_change import ObjectChange, list_lost_fields, replaces_pods
from bevel_tui.records.effects import ACCESS, Effect, Kind, make_effect
from bevel_tui.records.gateways.routes import Backend
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ChangedObject
from bevel_tui.text.enumerations import join_names

_DATA_KINDS = ("Namespace", "PersistentVolumeClaim", "Secret")
#: maximum number of objects listed in one effect
_MAX_LISTED = 3


@dataclass(frozen=True, slots=True)
class _Outcome:
    """What happens to an object. `sentence` and `result` contain the placeholders ``{objects}`` and ``{cluster}``."""

    code: str
    kind: Kind
    sentence: str
    result: str = ""
    is_loss: bool = False
    #: replaces the clusters as the effect's subject
    subject: str = ""


_GAPS = {
    "unreadable": _Outcome(
        "not-compared",
        "warning",
        "could not compare {objects} in {cluster}, because the read failed or was forbidden",
    ),
    "unrendered": _Outcome(
        "not-compared",
        "note",
        "could not compare {objects} in {cluster}, because the chart can't be rendered yet",
    ),
}
_GATEWAY_RESTART = _Outcome(
    "gateway-changes",
    "note",
    "the gateway in cluster {cluster} is updated; open connections may drop",
    "the gateway in cluster {cluster} was updated",
)
_NEW_PORTS = _Outcome(
    "access-widens",
    "note",
    "the network policies in {cluster} open more ports to their current clients ({objects})",
    "the network policies in {cluster} opened more ports to their current clients",
)
_SERVICE_RESTORED = _Outcome(
    "access-widens",
    "note",
    "the run restores {objects} in {cluster}, so that clients can connect again",
    "restored {objects} in {cluster}",
)
_DELETION_LOST = _Outcome(
    "value-overwritten",
    "warning",
    "resuming the network will undo the manual deletion of {objects} in {cluster}",
    "the manual deletion of {objects} in {cluster} was undone",
)


def list_object_effects(
    changes: Sequence[ObjectChange], nodes: Sequence[NodeChange] = (), guarded: Collection[Backend] = ()
) -> list[Effect]:
    """Return all effects of the changes except restarts. Objects with the same outcome are grouped into one effect.

    The `guarded` backends reject clients without a token.
    """
    deleted_namespaces = {(each.cluster, each.ref.name) for each in changes if each.ref.kind == "Namespace"}
    listed = [each for each in changes if (each.cluster, each.ref.namespace) not in deleted_namespaces]
    added = {node.step: node for node in nodes if node.action == "add"}
    routes = [each for each in listed if each.step_id in added and _is_new_route(each)]
    policies = [each for each in listed if _opens_ports_of(each, added.values(), guarded)]
    others = [each for each in listed if each not in routes and each not in policies]
    effects = _group_outcomes((change, outcome) for change in others for outcome in _classify(change, guarded))
    effects += _group_outcomes((change, _NEW_PORTS) for change in policies)
    if routes:
        effects.append(_describe_node_routes(routes, {added[each.step_id] for each in routes}))
    return [*effects, *(effect for change in listed for effect in describe_lost_fields(change))]


def _opens_ports_of(change: ObjectChange, new_nodes: Iterable[NodeChange], guarded: Collection[Backend]) -> bool:
    """Return whether a policy opens the ports of a new node or of a `guarded` backend, but admits nobody new."""
    if change.ref.kind != "NetworkPolicy" or change.gap or change.before is None or change.after is None:
        return False
    namespace = [change.cluster, change.ref.namespace]
    has_new_node = any(place.split("/")[:2] == namespace for node in new_nodes for place in node.workloads)
    if has_new_node:
        return opens_only_ports(change.before, change.after)
    ports = {backend.port for backend in guarded if backend.namespace == change.ref.namespace}
    return opens_only_listed_ports(change.before, change.after, ports)


def _is_new_route(change: ObjectChange) -> bool:
    is_new = change.before is None and change.installed is None and change.after is not None
    return is_new and change.ref.kind in ROUTING_KINDS and not change.gap


def _describe_node_routes(routes: Sequence[ObjectChange], nodes: Iterable[NodeChange]) -> Effect:
    """Describe the routes of new nodes by naming the nodes."""
    sentence = f"{GATEWAY_CLIENTS} can also connect to {format_nodes(nodes)}"
    return _describe_group(_Outcome("access-widens", "note", sentence), routes)


def list_restart_effects(changes: Iterable[ObjectChange], gateway_ids: set[str]) -> list[Effect]:
    """Return the restart effects for workloads that are not ledger nodes.

    `gateway_ids` holds the IDs of the steps that install a gateway.
    """
    outcomes = []
    for change in filter(replaces_pods, changes):
        verb = "restart" if change.is_certain else "may restart"
        done = "restarted" if change.is_certain else "may have restarted"
        pods = "the pods of {objects} in {cluster}"
        restart = _Outcome("pods-restart", "note", f"{pods} {verb}", f"{pods} {done}")
        outcomes.append((change, _GATEWAY_RESTART if change.step_id in gateway_ids else restart))
    return _group_outcomes(outcomes)


def find_lost_change(change: ObjectChange) -> ChangedObject | None:
    """Return the manual changes that an object would lose, with masked values, or None if there are none."""
    lost = list_lost_fields(change)
    ref = change.ref
    return record_changes(ChangedObject(ref.kind, ref.namespace or "", ref.name, "", 0, ()), lost) if lost else None


def _classify(change: ObjectChange, guarded: Collection[Backend]) -> Iterator[_Outcome]:
    if change.gap:
        yield _GAPS[change.gap]
    if change.ref.kind in _DATA_KINDS and change.before is not None:
        yield from _classify_data(change)
    if change.is_stopped and change.is_deleted_manually:
        yield _DELETION_LOST
    if change.is_first_policy:
        return
    for access in compare_access(change.ref.kind, change.before, change.after, guarded):
        if change.is_deleted_manually:
            yield _SERVICE_RESTORED if change.ref.kind == "Service" else _describe_recreation(change)
        else:
            yield _Outcome(access.code, access.kind, access.sentence, access.result, subject=access.field)


def _describe_recreation(change: ObjectChange) -> _Outcome:
    audience = name_audience(change.ref.kind, change.after)
    return _Outcome(
        "access-widens",
        "warning",
        f"{audience} may gain access, because the run recreates {{objects}} in {{cluster}}",
        f"{audience} may have gained access, because the run recreated {{objects}} in {{cluster}}",
    )


def _classify_data(change: ObjectChange) -> Iterator[_Outcome]:
    place = "{objects} in {cluster}"
    if change.after is None and change.is_data:
        verb = "permanently deletes" if change.is_certain else "may permanently delete"
        done = "permanently deleted" if change.is_certain else "may have permanently deleted"
        yield _Outcome("data-deleted", "warning", f"the run {verb} {place}", f"{done} {place}", is_loss=True)
    elif change.after is None:
        place += ", which a deployment can recreate"
        yield _Outcome("data-deleted", "note", f"the run deletes {place}", f"deleted {place}")
    elif not KubeObject(change.before).data.items() <= KubeObject(change.after).data.items():
        verb = "replaces" if change.is_certain else "may replace"
        done = "replaced" if change.is_certain else "may have replaced"
        content = f"the content of {place}"
        yield _Outcome("secret-replaced", "note", f"the run {verb} {content}", f"{done} {content}")


def _group_outcomes(outcomes: Iterable[tuple[ObjectChange, _Outcome]]) -> list[Effect]:
    """Merge equal outcomes into one effect, even across clusters.

    Losses, and outcomes that describe the cluster itself, get one effect per cluster.
    """
    groups: dict[tuple[_Outcome, str], list[ObjectChange]] = {}
    for change, outcome in outcomes:
        is_per_cluster = outcome.is_loss or "{objects}" not in outcome.sentence
        groups.setdefault((outcome, change.cluster if is_per_cluster else ""), []).append(change)
    return [_describe_group(outcome, changes) for (outcome, _), changes in groups.items()]


def _describe_group(outcome: _Outcome, changes: Sequence[ObjectChange]) -> Effect:
    names = join_names(sorted({name_object(change.ref) for change in changes}), most=_MAX_LISTED)
    clusters = join_names(list(dict.fromkeys(change.cluster for change in changes)))
    sentence = outcome.sentence.replace("{objects}", names).replace("{cluster}", clusters)
    result = outcome.result.replace("{objects}", names).replace("{cluster}", clusters)
    if outcome.is_loss and any(change.ref.kind == "Namespace" for change in changes):
        result += ", including the ledger data and keys"
    consent = ACCESS if outcome.kind == "risk" else ""  # objects only need consent if they admit more clients
    effect = make_effect(outcome.code, outcome.subject or clusters, sentence, outcome.kind, consent, result=result)
    objects = tuple(sorted({change.place for change in changes}))
    steps = tuple(sorted({change.step_id for change in changes})) if outcome.is_loss else ()
    return replace(effect, objects=objects, steps=steps, is_loss=outcome.is_loss)

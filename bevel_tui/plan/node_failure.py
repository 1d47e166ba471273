"""Rules of the pod policy that let a network survive the loss of a Kubernetes node. Running networks get them as corrections.

The scheduler gives no score to a node that lacks any key of a pod's soft spread constraints, so a constraint for zones
disables the one for host names on kind, k3s and bare metal. A preferred anti-affinity needs no label, and also sees the
voters in other namespaces. Both are preferences, so that a small cluster takes all pods.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from bevel_tui.platforms.common.pod_policy import NODE_ROLE, extend_policy, read_policy
from bevel_tui.records.corrections import Correction, mark_correction
from bevel_tui.records.objects import JsonView
from bevel_tui.records.pods import Role
from bevel_tui.records.steps import ReleaseStep

SPREAD = Correction("spread", "Redundant pods can share a Kubernetes node, and fail together.")
SECOND_SERVER = Correction("second-chaincode-server", "A chaincode stops with the Kubernetes node of its only server.")

#: the label with the release of a chaincode server, whose pods stand in only for each other
SERVER_LABEL = "bevel-tui.dev/server"
_HOST = "kubernetes.io/hostname"
_ZONE = "topology.kubernetes.io/zone"


def spread_pods(step: ReleaseStep, role: Role, *, is_voter: bool) -> ReleaseStep:
    """Return the release with pods that avoid the Kubernetes nodes and zones of their replicas."""
    labels = {SERVER_LABEL: step.release} if role == "chaincode" else {NODE_ROLE: role}
    selector = {"labelSelector": {"matchLabels": labels}}
    term = {**selector, **({"namespaceSelector": {}} if is_voter else {})}
    preferences = [
        {"podAffinityTerm": {**term, "topologyKey": key}, "weight": weight}
        for key, weight in ((_HOST, 100), (_ZONE, 50))
    ]
    affinity = {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferences}}
    # it remains if the preset has an anti-affinity of its own
    constraint = {**selector, "maxSkew": 1, "topologyKey": _HOST, "whenUnsatisfiable": "ScheduleAnyway"}

    def change_rule(rule: JsonView) -> dict[str, object]:
        node_labels = {**rule.mapping("node", "labels"), **labels}
        spec = rule.part("spec")
        return {
            **rule,
            "node": {"labels": node_labels, "spec": {"topologySpreadConstraints": [constraint]}},
            "spec": {**spec, "affinity": {**affinity, **spec.part("affinity")}},
        }

    rules = [change_rule(JsonView(rule)) if _is_for_nodes(rule) else rule for rule in read_policy(step.values)["rules"]]
    return _mark_rules(SPREAD, step, rules)


def add_second_server(step: ReleaseStep, *, is_small: bool) -> ReleaseStep:
    """Return a chaincode's server with two pods, except at the small size. Peers reach either one through its Service."""
    rules = read_policy(step.values)["rules"]
    doubled = [{**rule, "replicas": 2} if _is_for_nodes(rule) else rule for rule in rules]
    return _mark_rules(SECOND_SERVER, step, rules if is_small else doubled)


def _is_for_nodes(rule: Mapping[str, object]) -> bool:
    return not rule["job"] and "prefix" not in rule


def _mark_rules(correction: Correction, step: ReleaseStep, rules: list[Mapping[str, object]]) -> ReleaseStep:
    return mark_correction(correction, step, replace(step, values=extend_policy(step.values, rules=_sort_keys(rules))))


def _sort_keys(tree: object) -> object:
    """Sort as in Helm's records, so that the installed rules generate the installed chart again."""
    if isinstance(tree, Mapping):
        return {key: _sort_keys(tree[key]) for key in sorted(tree)}
    return [_sort_keys(item) for item in tree] if isinstance(tree, list) else tree

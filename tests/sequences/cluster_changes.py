"""What a command has deleted, restarted, opened or overwritten, from the clusters before and after it.

The product derives its announcements from a comparison of its own. This module imports none of it, and reads the screen as a
user would, so a wrong idea in the product cannot hide itself here.
"""

from __future__ import annotations

import copy
import ipaddress
import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, Literal, NamedTuple

#: every manual change of the explorer contains one of these texts, and nothing else does
MANUAL_MARK, OFFICE_RANGE, MIRROR = "by-hand", "203.0.113.0/24", "mirror.example.test"

_DATA = ("Namespace", "PersistentVolumeClaim", "Secret")
_WORKLOADS = ("StatefulSet", "Deployment", "DaemonSet")
_ROUTES = ("Ingress", "Mapping", "TCPMapping", "TLSRoute", "TCPRoute", "HTTPRoute")
KINDS = (*_DATA, *_WORKLOADS, *_ROUTES, "Pod", "Service", "NetworkPolicy", "ConfigMap")
_RESTRICTION = re.compile(r"internal|scheme|allow|whitelist|source-range")
_ROUTE_TARGETS = {"host", "hostname", "hostnames", "port", "service", "prefix"}

Harm = Literal["deletion", "restart", "wider access", "lost manual change"]
_WORDS: dict[Harm, str] = {
    "deletion": r"delet|remov|replac|renew",
    "restart": r"restart|stop|remov|delet|replac|connections may drop",
    "wider access": r"widen|may gain access|more (addresses|ports)|can also connect",
    "lost manual change": r"manual.*\b(lost|lose|overwrit|undo|revert)|overwrit|undo|revert|put back|roll\w* back",
}
#: words of a line that says what does not happen
_NO_HARM = r"no nodes restart|no restart|\b(stays|remains|retained|is kept)\b"
#: a part of an object's name, and what a user calls several such nodes
_ROLES = {
    "ca-server": "CAs",
    "peernode": "peers",
    "orderernode": "orderers",
    "validator": "validators",
    "member": "member nodes",
    "cc-": "chaincode servers",
}
_GATEWAY_NAMESPACES = ("ambassador", "emissary-system", "ingress-controller")


class Place(NamedTuple):
    """Identifies an object. `namespace` is empty for a Namespace."""

    context: str
    kind: str
    namespace: str
    name: str


Objects = dict[Place, dict[str, Any]]


@dataclass(frozen=True)
class Change:
    """Something that must not happen unannounced. A restart has the place of its workload."""

    harm: Harm
    place: Place
    detail: str = ""

    def __str__(self) -> str:
        context, kind, namespace, name = self.place
        return f"{self.harm} of {kind} {context}/{namespace}/{name}" + (f" ({self.detail})" if self.detail else "")


def read_objects(sites: dict[str, Any]) -> Objects:
    """A copy of the simulated clusters' objects, without those that are being deleted."""
    return {
        Place(context, kind, obj["metadata"].get("namespace", ""), obj["metadata"]["name"]): copy.copy(obj)
        for context, site in sites.items()
        for kind in KINDS
        for obj in site.view.all(kind)
        if "deletionTimestamp" not in obj["metadata"] and obj.get("type") != "helm.sh/release.v1"
    }


def list_changes(before: Objects, after: Objects) -> list[Change]:
    """Compare the clusters. What was in a deleted namespace is covered by the namespace."""
    gone = {(place.context, place.name) for place in before.keys() - after.keys() if place.kind == "Namespace"}
    kept = {place: obj for place, obj in before.items() if (place.context, place.namespace) not in gone}
    changes = [*_list_deletions(kept, after), *_list_restarts(kept, after), *_list_lost_edits(kept, after)]
    releases = {_locate_release(place, obj) for place, obj in kept.items() if _has_release(obj)}
    for place in kept.keys() | after.keys():
        if place in kept or _locate_release(place, after[place]) in releases:  # a new node is announced as a whole
            changes += [Change("wider access", place, detail) for detail in _compare_access(place, kept, after)]
    return sorted(set(changes), key=str)


def _has_release(obj: dict[str, Any]) -> bool:
    return "meta.helm.sh/release-name" in _get_annotations(obj)


def _locate_release(place: Place, obj: dict[str, Any]) -> tuple[str, str, str]:
    return place.context, place.namespace, _get_annotations(obj).get("meta.helm.sh/release-name", "")


def _get_annotations(obj: dict[str, Any]) -> dict[str, str]:
    return obj.get("metadata", {}).get("annotations") or {}


def _list_deletions(before: Objects, after: Objects) -> Iterator[Change]:
    for place, old in before.items():
        if place.kind not in _DATA or place.name == "bevel-tui":
            continue
        new = after.get(place)
        if new is None:
            yield Change("deletion", place)
        elif place.kind != "Secret" and new["metadata"]["uid"] != old["metadata"]["uid"]:
            yield Change("deletion", place, "created again")
        elif not (old.get("data") or {}).items() <= (new.get("data") or {}).items():
            yield Change("deletion", place, "other content")


def _list_restarts(before: Objects, after: Objects) -> Iterator[Change]:
    remaining = {obj["metadata"]["uid"] for place, obj in after.items() if place.kind == "Pod"}
    for place, pod in before.items():
        if place.kind != "Pod" or pod["metadata"]["uid"] in remaining or not is_serving(pod):
            continue
        for owner in pod["metadata"].get("ownerReferences") or ():
            workload = place._replace(kind=owner["kind"], name=owner["name"])
            if owner["kind"] == "ReplicaSet":
                workload = place._replace(kind="Deployment", name=owner["name"].rpartition("-")[0])
            if workload.kind in _WORKLOADS and workload in after:
                yield Change("restart", workload)


def is_serving(pod: dict[str, Any]) -> bool:
    """Whether a pod is ready, and nobody is deleting it."""
    conditions = (pod.get("status") or {}).get("conditions") or ()
    is_ready = any((one["type"], one["status"]) == ("Ready", "True") for one in conditions)
    return is_ready and "deletionTimestamp" not in pod["metadata"]


def _list_lost_edits(before: Objects, after: Objects) -> Iterator[Change]:
    def dump(obj: dict[str, Any]) -> str:
        return json.dumps([obj.get("spec"), obj.get("data"), _get_annotations(obj)])

    for place, old in before.items():
        new = after.get(place, {})
        if _has_release(old) and new != old:
            for mark in (MANUAL_MARK, OFFICE_RANGE, MIRROR):
                if mark in dump(old) and mark not in dump(new):
                    yield Change("lost manual change", place, mark)


def _compare_access(place: Place, before: Objects, after: Objects) -> Iterator[str]:
    old, new = before.get(place, {}), after.get(place, {})
    if place.kind == "NetworkPolicy" and old:
        if not new and _has_selected_pod(place, old, after):
            yield "the policy is gone"
        elif new and not all(_is_allowed(flow, _list_flows(old)) for flow in _list_flows(new)):
            yield "the policy allows more"
    elif place.kind == "Service" and _list_open_ports(new):
        if ports := _list_open_ports(new) - _list_open_ports(old):
            yield f"ports {sorted(ports)}"
        if old and not all(any(map(each.subnet_of, _list_ranges(old))) for each in _list_ranges(new)):
            yield "source ranges"
        yield from _list_lost_restrictions(old, new)
    elif place.kind in _ROUTES and new:
        if targets := set(_list_targets(new["spec"])) - set(_list_targets(old.get("spec"))):
            yield f"targets {sorted(targets)}"
        yield from _list_lost_restrictions(old, new)


def _list_open_ports(service: dict[str, Any]) -> set[int]:
    spec = service.get("spec", {})
    return {port["port"] for port in spec["ports"]} if spec.get("type") in {"LoadBalancer", "NodePort"} else set()


def _list_ranges(service: dict[str, Any]) -> list[Any]:
    ranges = service["spec"].get("loadBalancerSourceRanges") if service["spec"].get("type") == "LoadBalancer" else None
    return list(ipaddress.collapse_addresses(map(ipaddress.IPv4Network, ranges or ["0.0.0.0/0"])))


def _list_lost_restrictions(old: dict[str, Any], new: dict[str, Any]) -> Iterator[str]:
    for name, value in _get_annotations(old).items():
        if _RESTRICTION.search(name) and _get_annotations(new).get(name) != value:
            yield f"annotation {name}"


def _list_targets(part: Any, key: str = "") -> Iterator[str]:
    if isinstance(part, dict):
        for name, value in part.items():
            yield from _list_targets(value, name)
    elif isinstance(part, list):
        for value in part:
            yield from _list_targets(value, key)
    elif key in _ROUTE_TARGETS:
        yield str(part)


def _has_selected_pod(place: Place, policy: dict[str, Any], objects: Objects) -> bool:
    labels = policy["spec"]["podSelector"].get("matchLabels", {}).items()
    return any(
        other[:3] == (place.context, "Pod", place.namespace)
        and is_serving(pod)
        and labels <= pod["metadata"].get("labels", {}).items()
        for other, pod in objects.items()
    )


def _list_flows(policy: dict[str, Any]) -> list[tuple[Any, Any]]:
    """Pairs of a peer and a port that may connect. None stands for all."""
    return [
        (peer, port and port.get("port"))
        for rule in policy["spec"].get("ingress") or ()
        for peer in rule.get("from") or [None]
        for port in rule.get("ports") or [None]
    ]


def _is_allowed(flow: tuple[Any, Any], old_flows: list[tuple[Any, Any]]) -> bool:
    peer, port = flow
    return any(old_port in (None, port) and _is_narrower(peer, old_peer) for old_peer, old_port in old_flows)


def _is_narrower(new: Any, old: Any, key: str = "") -> bool:
    """Whether a part of a peer has all conditions of the old one."""
    if old is None or new == old:
        return True
    if isinstance(new, dict) and isinstance(old, dict):
        return all(_is_narrower(new.get(name), value, name) for name, value in old.items())
    if isinstance(new, list) and key == "values":
        return set(new) <= set(old)
    return isinstance(new, list) and all(any(_is_narrower(one, each) for one in new) for each in old)


def is_announced(change: Change, shown: str) -> bool:
    """Whether a line names the object or its node, and says what happens to it."""
    irrelevant = rf"^\s*bevel-tui |{_NO_HARM}|\(context (?!{change.place.context}\))"
    return any(
        re.search(_WORDS[change.harm], line, re.IGNORECASE) and names_object(line, change.place)
        for line in shown.splitlines()
        if not re.search(irrelevant, line)
    )


def names_object(line: str, place: Place) -> bool:
    """Whether a line has an object's name, a part of it (``beta/peer0``), its role (``2 peers of alpha and beta``), its
    cluster's gateway, or a shortened list of objects of its kind."""
    organization, words = place.namespace.rpartition("-")[0], place.name.split("-")
    parts = {"-".join(words[start:end]) for start in range(len(words)) for end in range(start + 1, len(words) + 1)}
    nodes = "|".join(re.escape(part) for part in parts if re.search(r"[a-z]-?\d+$|-ca$", part)) or "(?!)"
    roles = "|".join(["nodes", *(noun for word, noun in _ROLES.items() if word in place.name)])
    owners = "|".join(map(re.escape, (organization, place.namespace, place.context)))
    pod_suffix = "(-0)?" if place.kind == "StatefulSet" else ""
    patterns = [
        rf"(?<![\w-]){re.escape(place.name)}{pod_suffix}(?![\w-])",
        rf"(?<![\w/-])(({owners})/)*({nodes})(?![\w-])(?! of (?!{organization}))",
        rf"\d+ ({roles}) of (\w+, |\w+ and )*{organization}\b",
        rf"{place.kind} .* and \d+ more",
    ]
    if place.namespace in _GATEWAY_NAMESPACES:
        patterns.append(r"\bgateway\b")
    return any(re.search(pattern, line) for pattern in patterns)

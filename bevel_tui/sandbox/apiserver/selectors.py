"""Implements label selectors, field selectors and pagination for list requests."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable, Mapping

from bevel_tui.records.objects import Object
from bevel_tui.sandbox.apiserver.errors import bad_request, invalid, not_allowed
from bevel_tui.sandbox.apiserver.kinds import Kind

Predicate = Callable[[Object], bool]

_SET = re.compile(r"^\s*(\S+?)\s+(in|notin)\s*\(([^()]*)\)\s*$")
_EQUAL = re.compile(r"^\s*([^\s=!<>]+)\s*(==|=|!=|<|>)\s*([^\s=!,]*)\s*$")
_EXISTS = re.compile(r"^\s*(!?)\s*([^\s=!(),]+)\s*$")


def parse_labels(selector: str) -> Predicate:
    """Parse a label selector into a predicate on objects. Raise ApiRefusal(400) if it is malformed."""
    tests = [_parse_requirement(part) for part in _split_selector(selector)]
    # read the labels directly rather than through a view, because every list and watch tests each object
    return lambda obj: all(test(obj["metadata"].get("labels") or {}) for test in tests)


def _split_selector(selector: str) -> list[str]:
    """Split a selector at the commas that are not inside parentheses."""
    parts = []
    depth = 0
    start = 0
    for position, char in enumerate(selector):
        depth += (char == "(") - (char == ")")
        if char == "," and not depth:
            parts.append(selector[start:position])
            start = position + 1
    parts.append(selector[start:])
    return [part for part in parts if part.strip()]


def _parse_requirement(part: str) -> Predicate:
    part_match = _SET.match(part)
    if part_match:
        values = {value.strip() for value in part_match[3].split(",")}
        is_in = _label_in(part_match[1], values)
        return is_in if part_match[2] == "in" else _negate(is_in)
    part_match = _EQUAL.match(part)
    if part_match:
        key, operator, value = part_match.groups()
        if operator in "<>":
            return _compare_label(key, operator, value)
        return _label_in(key, {value}) if operator != "!=" else _negate(_label_in(key, {value}))
    part_match = _EXISTS.match(part)
    if part_match:
        return _negate(_has_label(part_match[2])) if part_match[1] else _has_label(part_match[2])
    tokens = part.split()
    if part.strip()[:1] in {"=", "<", ">", "(", ")"}:
        raise bad_request(f"found '{part.strip()[:1]}', expected: !, identifier, or 'end of string'")
    if len(tokens) > 2 and tokens[1] in {"in", "notin"}:
        raise bad_request(f"unable to parse requirement: found '{tokens[2]}' expected: '('")
    raise bad_request(f"unable to parse requirement: {part.strip()!r} is not a label requirement")


def _label_in(key: str, values: set[str]) -> Predicate:
    return lambda object_labels: key in object_labels and object_labels[key] in values


def _has_label(key: str) -> Predicate:
    return lambda object_labels: key in object_labels


def _negate(test: Predicate) -> Predicate:
    return lambda object_labels: not test(object_labels)


def _compare_label(key: str, operator: str, value: str) -> Predicate:
    def test(labels: Object) -> bool:
        try:
            number = int(labels[key])
            return number > int(value) if operator == ">" else number < int(value)
        except (KeyError, ValueError):
            return False

    return test


# ---------------------------------------------------------------- fields

_COMMON_FIELDS = {"metadata.name", "metadata.namespace"}
#: the fields that selectors support besides name and namespace (ToSelectableFields of each resource in Kubernetes)
_FIELDS: dict[str, set[str]] = {
    "pods": {
        "spec.nodeName",
        "spec.restartPolicy",
        "spec.schedulerName",
        "spec.serviceAccountName",
        "spec.hostNetwork",
        "status.phase",
        "status.podIP",
        "status.nominatedNodeName",
    },
    "events": {
        "involvedObject.kind",
        "involvedObject.namespace",
        "involvedObject.name",
        "involvedObject.uid",
        "involvedObject.apiVersion",
        "involvedObject.resourceVersion",
        "involvedObject.fieldPath",
        "reason",
        "reportingComponent",
        "source",
        "type",
    },
    "events.events.k8s.io": {
        "regarding.kind",
        "regarding.namespace",
        "regarding.name",
        "regarding.uid",
        "reason",
        "reportingController",
        "type",
    },
    "secrets": {"type"},
    "namespaces": {"status.phase"},
    "nodes": {"spec.unschedulable"},
    "services": {"spec.clusterIP", "spec.type"},
    "jobs.batch": {"status.successful"},
    "replicasets.apps": {"status.replicas"},
    "replicationcontrollers": {"status.replicas"},
}


def parse_fields(selector: str, kind: Kind) -> Predicate:
    """Parse a field selector into a predicate on objects of `kind`. Raise ApiRefusal(400) for an unsupported field."""
    allowed = _COMMON_FIELDS | _FIELDS.get(kind.resource, set())
    tests: list[Predicate] = []
    for part in _split_selector(selector):
        part_match = re.match(r"^\s*([^=!\s]+)\s*(==|=|!=)\s*(.*?)\s*$", part)
        if not part_match:
            raise bad_request(f"invalid field selector: {part!r}")
        path, operator, value = part_match.groups()
        if path not in allowed:
            if kind.resource in _FIELDS:  # these kinds have their own conversion function, with a different message
                raise bad_request(f"field label not supported: {path}")
            raise bad_request(f'"{path}" is not a known field selector: only "metadata.name", "metadata.namespace"')
        test = _field_equals(path, value)
        tests.append(test if operator != "!=" else _negate(test))
    return lambda obj: all(test(obj) for test in tests)


def _field_equals(path: str, value: str) -> Predicate:
    keys = path.split(".")
    if path == "source":
        keys = ["source", "component"]

    def test(obj: Object) -> bool:
        node: object = obj
        for key in keys:
            node = node.get(key) if isinstance(node, Mapping) else None
        if node is None:
            node = {"spec.unschedulable": False, "spec.hostNetwork": False, "status.replicas": 0}.get(path, "")
        return (str(node).lower() if isinstance(node, bool) else str(node)) == value

    return test


def combine(first: Predicate | None, second: Predicate | None) -> Predicate | None:
    """Return a predicate that matches only if both do. None matches everything."""
    if first is None or second is None:
        return first or second
    return lambda obj: first(obj) and second(obj)


def check_parameters(query: Mapping[str, str]) -> None:
    """Raise ApiRefusal(422) if a list request has an invalid combination of parameters."""
    causes = []
    if query.get("resourceVersionMatch") and not query.get("resourceVersion"):
        causes.append(
            not_allowed("resourceVersionMatch", "resourceVersionMatch is forbidden unless resourceVersion is provided")
        )
    if query.get("sendInitialEvents"):
        causes.append(not_allowed("sendInitialEvents", "sendInitialEvents is forbidden for list"))
    if causes:
        raise invalid("ListOptions", "meta.k8s.io", "", causes)


def make_token(version: int, namespace: str, name: str) -> str:
    """Build the continue token for the next page."""
    token_json = json.dumps({"v": "meta.k8s.io/v1", "rv": version, "start": f"{namespace}/{name}"})
    return base64.urlsafe_b64encode(token_json.encode()).decode().rstrip("=")


def parse_token(token: str) -> tuple[int, tuple[str, str]]:
    """Return the resource version in a continue token, and the key after which the next page starts.

    Raise ApiRefusal(400) if the token is invalid.
    """
    try:
        decoded = json.loads(base64.urlsafe_b64decode(token + "=" * (-len(token) % 4)))
        namespace, _, name = decoded["start"].partition("/")
        return int(decoded["rv"]), (namespace, name)
    except (ValueError, KeyError, TypeError, AttributeError):
        raise bad_request("continue key is not valid") from None

"""Validates names, labels and annotations, using the same error messages as Kubernetes."""

from __future__ import annotations

import re
from collections.abc import Mapping

from bevel_tui.records.objects import JsonView, Object
from bevel_tui.sandbox.apiserver.errors import Cause, invalid_value, required, too_long
from bevel_tui.sandbox.apiserver.kinds import Kind

_LABEL = r"[a-z0-9]([-a-z0-9]*[a-z0-9])?"
DNS_LABEL = re.compile(_LABEL)
_DNS_SUBDOMAIN = re.compile(rf"{_LABEL}(\.{_LABEL})*")
_DNS_1035 = re.compile(r"[a-z]([-a-z0-9]*[a-z0-9])?")
_QUALIFIED = re.compile(r"([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]")
_LABEL_VALUE = re.compile(r"(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?")

_SUBDOMAIN_TEXT = (
    "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and "
    "end with an alphanumeric character (e.g. 'example.com', regex used for validation is "
    r"'[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
)
LABEL_TEXT = (
    "a lowercase RFC 1123 label must consist of lower case alphanumeric characters or '-', and must start and end with "
    "an alphanumeric character (e.g. 'my-name',  or '123-abc', regex used for validation is "
    "'[a-z0-9]([-a-z0-9]*[a-z0-9])?')"
)
_1035_TEXT = (
    "a DNS-1035 label must consist of lower case alphanumeric characters or '-', start with an alphabetic character, "
    "and end with an alphanumeric character (e.g. 'my-name',  or 'abc-123', regex used for validation is "
    "'[a-z]([-a-z0-9]*[a-z0-9])?')"
)
_LABEL_VALUE_TEXT = (
    "a valid label must be an empty string or consist of alphanumeric characters, '-', '_' or '.', and must start and "
    "end with an alphanumeric character (e.g. 'MyValue',  or 'my_value',  or '12345', regex used for validation is "
    "'(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?')"
)
_LABEL_KEY_TEXT = (
    "name part must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric "
    "character (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is "
    "'([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]')"
)
#: standard finalizers, which need no domain prefix
_FINALIZERS = {"kubernetes", "orphan", "foregroundDeletion"}
#: resources whose names only need to be path segments (RBAC names may contain colons)
_PATH_NAMES = {"roles", "rolebindings", "clusterroles", "clusterrolebindings"}


def _check_name(kind: Kind, name: str) -> list[Cause]:
    if not name:
        return [required("metadata.name", "name or generateName is required")]
    if kind.plural in _PATH_NAMES:
        if name in {".", ".."} or "/" in name or "%" in name:
            return [invalid_value("metadata.name", name, "may not contain '/' or '%', or be '.' or '..'")]
        return []
    if kind.resource == "services":
        return check_pattern("metadata.name", name, _DNS_1035, 63, _1035_TEXT)
    if kind.resource == "namespaces":
        return check_pattern("metadata.name", name, DNS_LABEL, 63, LABEL_TEXT)
    return check_pattern("metadata.name", name, _DNS_SUBDOMAIN, 253, _SUBDOMAIN_TEXT)


def check_metadata(kind: Kind, metadata: Object) -> list[Cause]:
    meta = JsonView(metadata)
    causes = _check_name(kind, meta.text("name")) + check_labels(meta.mapping("labels"), "metadata.labels")
    annotations = meta.mapping("annotations")
    for key in annotations:
        causes += _check_qualified_name(key.lower(), "metadata.annotations", shown=key)
    if sum(len(key) + len(value) for key, value in annotations.items()) > 256 * 1024:
        causes.append(too_long("metadata.annotations", "262144 bytes"))
    for n, finalizer in enumerate(meta.texts("finalizers")):
        causes += _check_qualified_name(finalizer, "metadata.finalizers")
        if "/" not in finalizer and finalizer not in _FINALIZERS:
            text = "name is neither a standard finalizer name nor is it fully qualified"
            causes.append(invalid_value(f"metadata.finalizers[{n}]", finalizer, text))
    for n, ref in enumerate(meta.parts("ownerReferences")):
        for key in ("apiVersion", "kind", "name", "uid"):
            if not ref.get(key):
                causes.append(invalid_value(f"metadata.ownerReferences[{n}].{key}", "", f"{key} must not be empty"))
    return causes


def check_labels(labels: Mapping[str, str], field: str) -> list[Cause]:
    """Return the validation errors for a map of labels."""
    causes = []
    for key, value in labels.items():
        causes += _check_qualified_name(key, field)
        if len(value) > 63:
            causes.append(invalid_value(field, value, "must be no more than 63 characters"))
        elif not _LABEL_VALUE.fullmatch(value):
            causes.append(invalid_value(field, value, _LABEL_VALUE_TEXT))
    return causes


def _check_qualified_name(key: str, field: str, shown: str | None = None) -> list[Cause]:
    prefix, slash, name = key.rpartition("/")
    shown = shown or key
    if slash and (not prefix or not _DNS_SUBDOMAIN.fullmatch(prefix)):
        return [invalid_value(field, shown, f"prefix part {_SUBDOMAIN_TEXT}")]
    if len(name) > 63:
        return [invalid_value(field, shown, "name part must be no more than 63 characters")]
    return [] if _QUALIFIED.fullmatch(name) else [invalid_value(field, shown, _LABEL_KEY_TEXT)]


def check_pattern(field: str, value: str, pattern: re.Pattern[str], limit: int, text: str) -> list[Cause]:
    causes = []
    if len(value) > limit:
        causes.append(invalid_value(field, value, f"must be no more than {limit} characters"))
    if not pattern.fullmatch(value):
        dotted = pattern is DNS_LABEL and _DNS_SUBDOMAIN.fullmatch(value)
        causes.append(invalid_value(field, value, "must not contain dots" if dotted else text))
    return causes

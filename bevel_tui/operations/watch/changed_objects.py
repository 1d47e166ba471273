"""Objects of releases that were changed after the installation, found by comparison with the manifest in Helm's record.

Only fields that affect the ledger are compared. Added fields count if people added them, according to the field managers.
Others come from the API server or from scripts, for example a node's own entry in a list of peers.
"""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.operations.watch.release_and_vault_details import release_record
from bevel_tui.plan.running.release_records import SECRET_PREFIX, decode
from bevel_tui.records.masking.redaction import MASK, SECRET_NAME, mask_text
from bevel_tui.records.objects import Object, get_metadata
from bevel_tui.records.snapshot import ChangedObject, ReleaseState
from bevel_tui.records.steps import ObjectRef

#: maximum number of objects that are read per release, and in parallel
_OBJECTS, _AT_ONCE = 40, 6
_CONTAINER = ("name", "image", "command", "args", "env")
#: compared fields by kind, as paths
_COMPARED: dict[str, tuple[tuple[str, ...], ...]] = {
    "ConfigMap": (("data",),),
    "Service": (("spec", "selector"), ("spec", "ports")),
    "Ingress": (("metadata", "annotations"), ("spec", "ingressClassName"), ("spec", "rules")),
    "Mapping": (("spec",),),
    "TCPMapping": (("spec",),),
    "Host": (("spec",),),
    "StatefulSet": (("spec", "replicas"), ("spec", "template", "spec")),
    "Deployment": (("spec", "replicas"), ("spec", "template", "spec")),
}


#: maximum number of characters of a value
_VALUE = 120
#: names of fields, files and variables whose values are never kept
_SECRET_FIELD = re.compile(
    rf"{SECRET_NAME.pattern}|key(?![a-z])|keys(?:tore)?\b|pass|pwd?\b|credential|auth|header", re.IGNORECASE
)


class _Difference(NamedTuple):
    """`setting` is the name of the variable, if `path` is its value."""

    path: str
    old: Any
    new: Any
    setting: str = ""


async def find_changed_objects(client: KubeClient, release: ReleaseState) -> tuple[ChangedObject, ...]:
    """Return the objects of a deployed release that differ from its manifest. Unreadable objects are left out."""
    secret = f"{SECRET_PREFIX}{release.name}.v{release.revision}"
    try:
        release_object = await release_record(client, release.namespace, secret)
        record = await asyncio.to_thread(decode, release_object) if release_object else None
    except (ApiError, ValueError):
        return ()
    limit = asyncio.Semaphore(_AT_ONCE)

    async def one(wanted: Mapping[str, Any]) -> ChangedObject | None:
        kind, meta = str(wanted["kind"]), wanted["metadata"]
        object_namespace = str(meta.get("namespace") or release.namespace)
        async with limit:
            try:
                live = await client.get(ObjectRef(str(wanted["apiVersion"]), kind, str(meta["name"]), object_namespace))
            except ApiError:
                return None
        if live is None:
            return None
        values = compare_objects(kind, wanted, live)
        fields = tuple(dict.fromkeys((*values, *find_additions(kind, wanted, live))))
        if not fields:
            return None
        by, when = _find_last_manager(live)
        return ChangedObject(
            kind, object_namespace, str(meta["name"]), release.name, release.revision, fields, by, when, values
        )

    compared = [obj for obj in record.objects if obj.get("kind") in _COMPARED] if record else []
    changes = await asyncio.gather(*(one(obj) for obj in compared[:_OBJECTS]))
    return tuple(each for each in changes if each is not None)


def compare_objects(kind: str, wanted: Object, live: Object) -> dict[str, tuple[str, str]]:
    """Return the fields of a manifest that are missing or different in the live object, as dotted paths with the old and the new
    value. The values are shortened, and secrets are masked."""
    values = {}
    for path in _COMPARED.get(kind, ()):
        wanted_part: Any = wanted
        live_part: Any = live
        for key in path:
            wanted_part, live_part = (wanted_part or {}).get(key), (live_part or {}).get(key)
        if path[-1] == "spec" and path[0] == "spec":
            wanted_part, live_part = _select_containers(wanted_part), _select_containers(live_part)
        for difference in _compare_values(wanted_part, live_part, ".".join(path[1:] or path)):
            values[difference.path] = _describe_values(difference)
    return values


def _describe_values(difference: _Difference) -> tuple[str, str]:
    """The old and the new value as texts. Of a file, only the first line that differs counts."""
    if _SECRET_FIELD.search(f"{difference.path} {difference.setting}"):
        return MASK, "" if difference.new is None else MASK
    old_lines, new_lines = (mask_text(_to_text(value)).splitlines() for value in (difference.old, difference.new))
    old = next((line for line in old_lines if line not in new_lines), "")
    new = next((line for line in new_lines if line not in old_lines), "")
    equal_length = next(
        (number for number, (first, second) in enumerate(zip(old, new, strict=False)) if first != second), 0
    )
    start = max(0, equal_length - _VALUE // 2) if max(len(old), len(new)) > _VALUE else 0
    return _shorten_value(old, start), _shorten_value(new, start)


def _to_text(value: Any) -> str:
    if isinstance(value, dict):  # it may have secrets under any name, so only the name of an item is shown
        return str(value.get("name") or ", ".join(value))
    if isinstance(value, list):
        return " ".join(map(_to_text, value))
    return "" if value is None else str(value)


def _shorten_value(text: str, start: int) -> str:
    return f"{'…' if start else ''}{text[start : start + _VALUE].strip()}{'…' if len(text) > start + _VALUE else ''}"


#: field managers of tools that people use by hand [kubectl: --field-manager; k9s; Lens]
_MANUAL = re.compile(r"kubectl-(?:annotate|edit|label|patch|replace|scale|set)$|k9s$|node-fetch$")


def has_manual_image(workload: Object) -> bool:
    """Whether somebody has set an image of a workload by hand, according to its field managers."""
    return any(
        _MANUAL.match(str(entry.get("manager"))) and "'f:image'" in str(entry.get("fieldsV1"))
        for entry in get_metadata(workload).get("managedFields") or ()
    )


def find_additions(kind: str, wanted: Object, live: Object) -> Iterator[str]:
    """Yield the compared fields that people added to the live object and that its manifest lacks, as dotted paths."""
    for entry in get_metadata(live).get("managedFields") or ():
        if not _MANUAL.match(str(entry.get("manager"))):
            continue
        for path in _list_owned_fields(entry.get("fieldsV1") or {}):
            names = tuple(key.removeprefix("f:") for key in path)
            if any(names[: len(prefix)] == prefix for prefix in _COMPARED.get(kind, ())) and not _has_field(
                wanted, path
            ):
                yield f"{'.'.join(_describe_key(key) for key in path[1:])} (added)"


def _list_owned_fields(fields: Mapping[str, Any], path: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    """Yield the paths of a field manager's fields. The items of lists are yielded without their own fields."""
    for key, inner_fields in fields.items():
        if key == ".":
            continue
        if not inner_fields or ("." in inner_fields and key.startswith("k:")):
            yield (*path, key)
        else:
            yield from _list_owned_fields(inner_fields, (*path, key))


def _has_field(obj: Any, path: tuple[str, ...]) -> bool:
    """Whether an object has the field of a manager's path: ``f:NAME`` in a mapping, or ``k:{"name":"x"}`` in a list."""
    for key in path:
        if key.startswith("k:"):
            identity = json.loads(key[2:])
            items = [item for item in obj or () if all(item.get(field) == value for field, value in identity.items())]
            if not items:
                return False
            obj = items[0]
        elif not isinstance(obj, dict) or key[2:] not in obj:
            return False
        else:
            obj = obj[key[2:]]
    return True


def _describe_key(key: str) -> str:
    return str(next(iter(json.loads(key[2:]).values()))) if key.startswith("k:") else key[2:]


def _select_containers(spec: Any) -> Any:
    """Return the compared fields of the containers in a pod's template."""
    return {
        field: [
            {key: container[key] for key in _CONTAINER if key in container}
            for container in (spec or {}).get(field) or ()
        ]
        for field in ("initContainers", "containers")
    }


def _compare_values(expected: Any, live: Any, path: str, setting: str = "") -> Iterator[_Difference]:
    if expected in (None, "", [], {}):
        return
    if live is None:
        yield _Difference(f"{path} (removed)", expected, None, setting)
    elif isinstance(expected, dict):
        # if a variable was inserted, two different variables are compared
        names = f"{expected.get('name')} {live.get('name') if isinstance(live, dict) else ''}"
        for key, value in expected.items():
            live_value = live.get(key) if isinstance(live, dict) else ""
            yield from _compare_values(value, live_value, f"{path}.{key}", names if key == "value" else "")
    elif isinstance(expected, list):
        live_items = live if isinstance(live, list) else []
        if all(not isinstance(item, (dict, list)) for item in expected) and len(live_items) >= len(expected):
            if [str(item) for item in expected] != [str(item) for item in live_items]:
                yield _Difference(path, expected, live)
        elif len(live_items) < len(expected):
            yield _Difference(path, expected, live)
        else:
            for number, value in enumerate(expected):
                yield from _compare_values(value, live_items[number], f"{path}[{number}]")
    elif str(expected) != str(live) and not _same_text(expected, live):
        yield _Difference(path, expected, live, setting)


def _same_text(expected: object, live: object) -> bool:
    """Whether two texts are equal apart from surrounding whitespace or, as JSON, from order and added list entries."""
    if not isinstance(expected, str) or not isinstance(live, str):
        return False
    if expected.strip() == live.strip():
        return True
    try:
        expected_json, live_json = json.loads(expected), json.loads(live)
    except ValueError:
        return False
    if isinstance(expected_json, list) and isinstance(live_json, list):
        return all(each in live_json for each in expected_json)
    return bool(expected_json == live_json)


def _find_last_manager(live: Object) -> tuple[str, str]:
    """Return (manager, time) of the last change by a client other than Helm.

    Source: managedFields [kubernetes: server-side apply, field management].
    """
    entries = [
        entry
        for entry in get_metadata(live).get("managedFields") or ()
        if entry.get("manager") != "helm" and not entry.get("subresource")
    ]
    last: dict[str, Any] = max(entries, key=lambda entry: str(entry.get("time")), default={})
    return str(last.get("manager") or ""), str(last.get("time") or "")

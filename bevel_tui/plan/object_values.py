"""Resolve Helm values that come from an object in the cluster, just before the values are passed to Helm.

For example, Substrate nodes need the ID of their boot node, which is only known once that node's keys exist. A value
must match the pattern in its reference, because the chart inserts it into a script without escaping.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Callable
from typing import Any

from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code, StepDataError
from bevel_tui.records.objects import JsonView, KubeObject, Object
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.steps import ObjectRef, ObjectValue, find_placeholders
from bevel_tui.text.json_trees import map_leaves


def resolve_object_values(tree: object, get: Callable[[ObjectRef], Object | None]) -> Any:
    """Return a copy of a value tree with every `ObjectValue` resolved.

    Raise BevelError(STEP_FAILED) if an object is missing or does not contain a matching value.
    """
    references = tuple(dict.fromkeys(find_placeholders(tree, ObjectValue)))
    objects = {ref: get(ref) for ref in dict.fromkeys(value.ref for value in references)}
    texts = {value: value.form.replace("{}", read_value(value, objects[value.ref])) for value in references}
    return map_leaves(tree, lambda leaf: texts[leaf] if isinstance(leaf, ObjectValue) else leaf) if references else tree


def read_value(value: ObjectValue, obj: Object | None) -> str:
    """Return the text that `value` refers to.

    Raise BevelError(STEP_FAILED) if it is missing or does not match the pattern. The error never includes the text
    itself.
    """
    object_name = f"{value.ref.kind} {value.ref.namespace}/{value.ref.name}"
    if obj is None:
        raise BevelError(Code.STEP_FAILED, f"{object_name} is missing, although the step that creates it has finished.")
    text = KubeObject(obj).data.get(value.key)
    try:
        if text is not None and value.ref.kind == "Secret":
            text = base64.b64decode(text).decode()
        if text is not None and value.field is not None:
            text = JsonView(json.loads(text)).value(*value.field.split("."))
    except ValueError:
        text = None
    if not isinstance(text, str) or not re.fullmatch(value.pattern, text):
        value_place = f"{value.field} in key {value.key}" if value.field else f"key {value.key}"
        raise StepDataError(
            f"{object_name} does not contain the expected {value_place}.",
            Remedy("Check the Job that creates the object: ") + kubectl(value.ref.namespace, "get jobs,pods"),
        )
    return text

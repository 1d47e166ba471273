"""Values that an object in the cluster contains. They are filled in just before Helm gets the values.

Substrate's nodes need the id of their boot node, which is only known when that node's keys exist. A value must match
the pattern of its reference, because a chart inserts it unchanged into a script.
"""

from __future__ import annotations

import base64
import binascii
import json
import re
from collections.abc import Callable, Mapping
from typing import Any

from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef, ObjectValue, find_placeholders


def put_object_values(tree: Any, get: Callable[[ObjectRef], Mapping[str, Any] | None]) -> Any:
    """Return a copy of a tree of values with every `ObjectValue` replaced.

    Raises BevelError(STEP_FAILED) if an object is missing or has no matching text.
    """
    references = tuple(dict.fromkeys(find_placeholders(tree, ObjectValue)))
    objects: dict[ObjectRef, Mapping[str, Any] | None] = {}
    for value in references:
        if value.ref not in objects:
            objects[value.ref] = get(value.ref)
    texts = {value: value.form.replace("{}", read_value(value, objects[value.ref])) for value in references}

    def put(node: Any) -> Any:
        if isinstance(node, ObjectValue):
            return texts[node]
        if isinstance(node, Mapping):
            return {key: put(item) for key, item in node.items()}
        if isinstance(node, list | tuple):
            return [put(item) for item in node]
        return node

    return put(tree) if references else tree


def read_value(value: ObjectValue, found: Mapping[str, Any] | None) -> str:
    """Return the text that `value` refers to.

    Raises BevelError(STEP_FAILED); the message does not contain the actual text.
    """
    object_name = f"{value.ref.kind} {value.ref.namespace}/{value.ref.name}"
    if found is None:
        raise BevelError(Code.STEP_FAILED, f"{object_name} is missing, although the step that creates it has finished.")
    text: Any = (found.get("data") or {}).get(value.key)
    try:
        if text is not None and value.ref.kind == "Secret":
            text = base64.b64decode(text).decode()
        if text is not None and value.field is not None:
            text = json.loads(text)
            for part in value.field.split("."):
                text = text.get(part) if isinstance(text, dict) else None
    except (ValueError, binascii.Error):
        text = None
    if not isinstance(text, str) or not re.fullmatch(value.pattern, text):
        value_place = f"{value.field} in key {value.key}" if value.field else f"key {value.key}"
        raise BevelError(
            Code.STEP_FAILED,
            f"{object_name} does not contain the expected {value_place}.",
            remedy=f"Check the Job that creates the object: kubectl --context CONTEXT -n {value.ref.namespace} get jobs,pods",
        )
    return text

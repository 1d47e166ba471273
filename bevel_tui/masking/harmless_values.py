"""Decide which values are safe to display even though a third party set them.

A secret can have any name and any format, so a denylist would never be complete. This module is an allowlist instead,
made up of formats that are known to be harmless and fields in which Kubernetes stores only names. All other values are
masked.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise

from bevel_tui.masking.redaction import SECRET_NAME

#: fields, files, variables and options whose values are always masked, because a password can be a plain number
_SECRET_FIELD = re.compile(
    rf"{SECRET_NAME.pattern}|key(?![a-z])|keys(?:tore)?\b|pass|pwd?\b|(?<![a-z])pin\b|credential|auth|header|binaryData",
    re.IGNORECASE,
)
_HOST = r"[a-z][a-z0-9-]*(?:\.[a-z0-9-]+)*"
_FORMS = {
    "switch": r"(?i:true|false|yes|no|on|off|enabled|disabled|none|null)",
    "number or quantity": r"[+-]?\d{1,15}(?:\.\d{1,9})?(?:[numkMGTPE]|[KMGTPE]i|[kKMGT]?B|[kg]|%)?",
    "duration": r"(?:\d{1,9}(?:\.\d{1,3})?(?:ns|us|ms|s|m|h|d)){1,3}",
    "time": r"\d{4}-\d\d-\d\dT[\d:.]{8,18}(?:Z|[+-]\d\d:\d\d)",
    "log level": r"(?i:trace|debug|info|warn(?:ing)?|error|fatal|panic|all)",
    "version": r"v?\d{1,4}(?:\.\d{1,4}){1,2}(?:-(?i:alpha|beta|rc)[.\d]{0,4})?",
    "address or range": r"\d{1,3}(?:\.\d{1,3}){3}(?:/\d{1,2}|:\d{1,5})?",
    "host and port": rf"{_HOST}:\d{{1,5}}",
    "scheme, host and port": rf"https?://(?:{_HOST}|[\d.]{{7,15}}):\d{{1,5}}/?",
    "hexadecimal number": r"0x[0-9a-fA-F]{1,14}",
    "image": rf"{_HOST}(?::\d{{1,5}})?(?:/[a-z0-9._-]+)+(?::(?:latest|v?\d+(?:\.\d+)+[a-z0-9.-]*)|@sha256:[0-9a-f]{{64}})",
    "package ID": r"[A-Za-z0-9][\w.+-]*:[0-9a-f]{64}",
}
_HARMLESS = "|".join(f"(?:{form})" for form in _FORMS.values())
_VALUE = re.compile(_HARMLESS)
#: a line of a configuration file, or an option
_SETTING = re.compile(
    rf"""["']?(?P<name>-{{0,2}}[A-Za-z][\w.-]*)["']?(?: ?= ?|: )["']?(?:{_HARMLESS})["']?,?|(?P<flag>--[a-z]+(?:-[a-z0-9]+)*)"""
)
#: fields whose values are object names, hostnames, images or enum values
_NAME_FIELD = re.compile(r"image|type|host(?:name)?|protocol|service|name|port|\w+(?:Name|Policy|Port)")
_NAME_MAPS = frozenset({"labels", "matchLabels", "nodeSelector", "selector"})
_NAME = re.compile(r"[\w./-]+(?::[\w./:-]+)?(?:@sha256:[0-9a-f]{64})?")
#: fields under which users can store arbitrary keys and text
_FREE_FIELDS = frozenset({"annotations", "args", "command", "data", "value"})


def is_harmless(text: str, path: Sequence[str] = ()) -> bool:
    """Return whether a value, or one line of it, is safe to display.

    `path` locates its field in a Kubernetes object.
    """
    text = text.strip()
    if is_secret_field(path):
        return False
    if not text or _VALUE.fullmatch(text):
        return True
    setting = _SETTING.fullmatch(text)
    if setting:
        return not is_secret_field([setting["name"] or setting["flag"]])
    is_name_field = bool(path) and (_NAME_FIELD.fullmatch(path[-1]) or not _NAME_MAPS.isdisjoint(path))
    return bool(is_name_field and not is_free_text(path) and _NAME.fullmatch(text))


def is_free_text(path: Sequence[str]) -> bool:
    """Return whether a field holds an environment variable, an argument, an annotation or a file."""
    return not _FREE_FIELDS.isdisjoint(path)


def is_secret_field(path: Sequence[str]) -> bool:
    """Return whether any name in a field's path suggests that the value is a secret.

    Container names are ignored, because they say nothing about the values inside the container's spec.
    """
    names = [name for parent, name in pairwise(("", *path)) if not parent.endswith("ontainers")]
    return bool(_SECRET_FIELD.search(" ".join(names)))


def locate_items(path: tuple[str, ...], items: Sequence[object]) -> Iterator[tuple[tuple[str, ...], object]]:
    """Yield each list item with its path.

    If the item follows a command-line option, the option is appended to the path.
    """
    for previous, item in pairwise(("", *items)):
        is_option = isinstance(previous, str) and previous.startswith("-") and "=" not in previous
        yield (*path, str(previous)) if is_option else path, item

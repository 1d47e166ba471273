"""Translate pydantic's errors into plain messages, each with its YAML path.

A message includes the offending value only if the field cannot hold a secret.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from decimal import Decimal

from pydantic import ValidationError
from pydantic_core import ErrorDetails

from bevel_tui.network import schema
from bevel_tui.platforms.common.versions.image_tags import TAG_PATTERN
from bevel_tui.records import pods
from bevel_tui.records.preset_problem import PresetProblem, error
from bevel_tui.text.printable import printable
from bevel_tui.text.spelling_suggestions import find_nearest, format_value, suggest_word
from bevel_tui.text.strict_yaml_parser import scalar
from bevel_tui.text.yaml_paths import YamlPath

#: discriminated unions, for which pydantic's error location includes the tag but the YAML path does not
TAGGED: dict[YamlPath, str] = {("platform",): "type"}
#: last element of the error location for a field that accepts one of several patterns
_ALTERNATIVE = "constrained-str"

#: pydantic error type -> description of the expected type
_TYPES = {
    "string_type": "a string",
    **dict.fromkeys(("int_type", "int_parsing", "int_from_float"), "an integer"),
    **dict.fromkeys(("float_type", "float_parsing"), "a number"),
    **dict.fromkeys(("tuple_type", "list_type"), "a list (lines starting with `- `)"),
    **dict.fromkeys(("model_type", "model_attributes_type", "dict_type"), "a mapping (lines of `key: value`)"),
}
#: pydantic error type -> description of the bound, and its key in the error's context
_BOUNDS = {
    "greater_than_equal": ("at least", "ge"),
    "greater_than": ("greater than", "gt"),
    "less_than_equal": ("at most", "le"),
}

_NAME = "can contain only lower-case letters, digits and hyphens, and must start and end with a letter or digit"
_WORD = "can contain only lower-case letters, digits and hyphens, must start with a letter, and must end with a letter or digit"
#: patterns whose values are safe to show in a message, because names, domains and ports contain no credentials
_SHOWN = {
    r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$": _NAME,
    r"^([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\.)+[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$": (
        "must be a DNS name with at least two lower-case labels, such as east.example.com "
        "(no scheme, no wildcard, no trailing dot)"
    ),
    r"^[0-9]{1,5}-[0-9]{1,5}$": "must be a range of ports such as 15010-15050",
}
#: descriptions of the models' patterns; other patterns are shown unchanged
PATTERNS: dict[str, str] = {
    r"^[a-z][a-z0-9]*$": "must start with a letter and contain only lowercase letters and digits",
    **_SHOWN,
    r"^[a-z]([a-z0-9-]*[a-z0-9])?$": _WORD,
    r"^[A-Za-z_][A-Za-z0-9_]*$": "must be the name of an environment variable (letters, digits, underscores)",
    r"^[A-Za-z0-9]+([._/-][A-Za-z0-9]+)*$": "must be the name of a Git branch, such as bevel-tui",
    r"^https?://": "must be a URL that starts with https:// or http://",
    pods.MIRROR_PATTERN: "must be a registry with an optional path, such as registry.example.com/ledger (no scheme, no trailing slash)",
    pods.IMAGE_PATTERN: "must be an image such as ghcr.io/example/server:1.0",
    pods.KEY_PATTERN: "must be a key such as team or example.com/team",
    pods.LABEL_PATTERN: "must be a label value: at most 63 letters, digits, dots, underscores and hyphens",
    pods.OBJECT_NAME_PATTERN: "can contain only lower-case letters, digits, dots and hyphens",
    r"^[a-z0-9][a-z0-9.-]*(:[0-9]{1,5})?(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$": "must be a registry with an optional path, such as registry.example.com/team",
    r"^[^\x00-\x1f]+$": "must be a path without control characters",
    r"^[A-Za-z0-9-][A-Za-z0-9_-]*$": "can contain only letters, digits, hyphens and underscores, and must not start with an underscore",
    r"^[1-9][0-9]{0,4}(ms|s|m)$": "must be a duration such as 500ms or 2s",
    r"^0x[0-9a-fA-F]{40}$": "must be an address in quotes: 0x followed by 40 hexadecimal digits",
    r"^[A-Z][A-Za-z0-9]*$": "must be a kind of Kubernetes object, such as StatefulSet",
    r"^[a-z0-9.:*-]+$": "can contain only lower-case letters, digits, dots, colons, hyphens and *",
    r"^oci://": "must be a URL that starts with oci://",
    r"^sha256:[0-9a-f]{64}$": "must be sha256: followed by 64 hexadecimal digits",
    r"^[A-Za-z]+=[^,=]+(,[A-Za-z]+=[^,=]+)*$": (
        "must be an X.509 subject such as O=Supplychain,L=London,C=GB, separated by commas and without spaces around `,` or `=`"
    ),
    TAG_PATTERN: "must be an image tag such as 23.10.2",
    r"^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])$": (
        "must be an IPv4 address such as 192.0.2.1"
    ),
    r"^--[a-z0-9][^\s]*$": "must be an argument such as --name=value, without spaces",
    r"^[A-Za-z0-9.-]+(:[0-9]{1,5})?(/[A-Za-z0-9._~-]+)+$": (
        "must be the host and path of a Git repository, without https://, such as github.com/hyperledger/bevel-samples.git"
    ),
    r"^[A-Za-z0-9.-]+:[0-9]{1,5}$": "must be host:port",
    r"^[A-Za-z0-9._/-]+$": "can contain only letters, digits, dots, slashes, underscores and hyphens",
    r"^[A-Za-z0-9._:/@+-]*$": "can contain only letters, digits and ._:/@+-",
    r"^[A-Za-z0-9._~-]+$": "can contain only letters, digits and ._~-",
    r"^[A-Za-z][A-Za-z0-9]*$": "must start with a letter and contain only letters and digits, such as Org1MSP",
    r"^[A-Za-z]+\([A-Za-z0-9.,'() -]+\)$": "must be a signature policy such as OR('supplychainMSP.peer','carrierMSP.peer')",
    r"^[A-Za-z][A-Za-z0-9._-]*$": "must start with a letter, and can contain only letters, digits, dots, underscores and hyphens",
    r"^[^'\"\\$`\n]*$": "must not contain quotation marks, backslashes, $ or backticks",
    r"^[a-z0-9]([a-z0-9]|[.-][a-z0-9])*$": "can contain only lower-case letters and digits, optionally separated by single dots or hyphens",
    r"^[a-z0-9][A-Za-z0-9._/:@-]*$": "must be an image such as ghcr.io/example/server:1.0",
    r"^[a-z0-9][a-z0-9._/:-]*[a-z0-9]$": "must be an image registry and path, such as registry.example.com/corda",
    r"^[a-z]([-a-z0-9]*[a-z0-9])?$": _WORD,
    r"^[a-z]([a-z0-9]|-[a-z0-9])*$": "can contain only lower-case letters, digits and single hyphens, and must start with a letter",
    r"^https?://[^\s'\"]+$": "must be a URL that starts with https:// or http://, without spaces or quotation marks",
}


def translate_errors(errors: Iterable[ErrorDetails], texts: Mapping[YamlPath, str]) -> list[PresetProblem]:
    """Convert pydantic's `ValidationError.errors()` to problems, keeping their order and dropping follow-on errors.

    `texts` maps the path of each number to its original spelling in the document.
    """
    problems: list[PresetProblem] = []
    for detail in errors:
        if _is_consequence(detail):
            continue
        problem = _translate_error(detail, texts)
        if detail["loc"][-1:] != (_ALTERNATIVE,) or not problems or problems[-1].path != problem.path:
            problems.append(problem)
        elif problem != problems[-1]:
            problems[-1] = replace(problem, message=f"{problems[-1].message}, or it {problem.message}")
    return problems


def find_intended_value(detail: ErrorDetails, texts: Mapping[YamlPath, str]) -> object:
    """Convert a rejected scalar to the type that its field expects, such as 3.1 to "3.1". Return None if that is
    impossible.
    """
    value = detail["input"]
    path = path_of(detail["loc"])
    if not isinstance(value, str | int | float):
        return None
    text = value if isinstance(value, str) else texts.get(path) or format_value(value)
    match detail["type"]:
        case "string_type":
            return text
        case "int_type":
            return _read_integer(text)
        case "float_type" if type(scalar(text)) in (int, float):
            return scalar(text)
        case "bool_type" if isinstance(scalar(text), bool):
            return scalar(text)
        case "literal_error":
            return next((choice for choice in _list_choices(path, detail) if str(choice) == text), None)
    return None


def _read_integer(text: str) -> int | None:
    """Parse an integer that YAML reads as a float or a string, such as 3e7, 1_000 or a very long number."""
    if re.fullmatch(r"0x[0-9a-fA-F]{1,64}", text):
        return int(text, 16)
    if not re.fullmatch(r"[-+]?[0-9][0-9_]{0,99}(\.[0-9]{0,40})?([eE]\+?[0-9]{1,2})?", text):
        return None
    number = Decimal(text.replace("_", ""))
    return int(number) if number == int(number) else None


def _list_choices(path: YamlPath, detail: ErrorDetails) -> list[object]:
    """Return a field's allowed values.

    If several platforms have a field with this name, only the values that pydantic's error lists are returned.
    """
    constants = (c for node in schema.at(path) for c in node.get("enum", [node.get("const")]) if c is not None)
    keys = (c for node in schema.at(path[:-1]) for c in node.value("propertyNames", "enum") or ())
    candidates = keys if detail["loc"][-1] == "[key]" else constants
    return [c for c in dict.fromkeys(candidates) if repr(c) in str(detail["ctx"]["expected"])]


def _suggest_spelling(value: object, intended: object) -> str:
    """Return a hint on how to write `value` so that YAML reads it as `intended`."""
    if intended is None:
        return ""
    if isinstance(intended, str):
        return f"; put it in quotes: {format_value(intended)}"
    if isinstance(value, str) and type(scalar(value)) is type(intended):
        return "; remove the quotes"
    return f"; write {format_value(intended)}"


def drop_typo_side_effects(found: list[PresetProblem]) -> list[PresetProblem]:
    """Drop the problems caused by a misspelled key, such as the intended field being reported as missing."""
    mistyped = {(*p.path[:-1], p.field) for p in found if p.code == "unknown-key" and p.field}
    return [p for p in found if ((*p.path, p.field) if p.code == "missing" else p.path) not in mistyped]


def _is_consequence(detail: ErrorDetails) -> bool:
    """Return whether the error is a side effect of another: pydantic reports a list with invalid entries as too short."""
    return bool(detail["type"] == "too_short" and len(detail["input"]) >= detail["ctx"]["min_length"])


def path_of(loc: tuple[int | str, ...]) -> YamlPath:
    """Convert a pydantic error location to a YAML path, dropping union tags and the markers for mapping keys."""
    path: YamlPath = ()
    parts = list(loc)
    while parts:
        part = parts.pop(0)
        if part in ("[key]", _ALTERNATIVE):
            continue
        path = (*path, part)
        if path in TAGGED and parts:
            parts.pop(0)
    return path


def _translate_error(detail: ErrorDetails, texts: Mapping[YamlPath, str]) -> PresetProblem:
    path = path_of(detail["loc"])
    kind = detail["type"]
    advice = _suggest_spelling(detail["input"], find_intended_value(detail, texts))
    if path in texts and isinstance(detail["input"], int | float):
        detail = {**detail, "input": _NumberAsWritten(texts[path])}
    if kind == "missing":
        return error("missing", path[:-1], f"`{path[-1]}` is missing{_describe_field(path)}", str(path[-1]))
    if kind == "extra_forbidden":
        return _explain_unknown_key(path, detail)
    if kind in ("union_tag_not_found", "union_tag_invalid"):
        return _explain_tag(path, detail, texts)
    if detail["input"] is None and kind != "value_error":
        is_required = any(path[-1] in parent.get("required", ()) for parent in schema.at(path[:-1]) if path)
        return error("type", path, "is empty; add a value" + ("" if is_required else " or remove the line"))
    if _is_secret(path):
        return error("type", path, _explain_invalid_secret(detail))
    return error(
        "type" if kind.endswith(("_type", "_parsing", "_from_float")) else "value",
        path,
        _explain_invalid_value(path, detail) + advice,
    )


def _describe_field(path: YamlPath) -> str:
    """Return a field's schema description as a message suffix, such as `: Name of the cluster...`."""
    descriptions = [node["description"] for node in schema.at(path) if node.get("description")]
    return f": {descriptions[0].rstrip('.')}" if descriptions else ""


def _explain_unknown_key(path: YamlPath, detail: ErrorDetails) -> PresetProblem:
    parents = schema.at(path[:-1])
    key = str(path[-1])
    if path[:-1] in TAGGED:  # consider only the selected branch
        tag = str(detail["loc"][len(path) - 1])
        branches = {parent.text("properties", "type", "const"): parent for parent in parents}
        owners = [name for name, branch in branches.items() if key in branch.part("properties")]
        if owners:
            return error("unknown-key", path, f"`{key}` is a setting for {', '.join(owners)}, not for {tag}")
        parents = [branches[tag]]
    known_keys = dict.fromkeys(name for parent in parents for name in parent.part("properties"))
    nearest_key = find_nearest(key, sorted(known_keys))
    section = _find_section_of(key, path[:-1], known_keys) if nearest_key is None else None
    if section:
        return error("unknown-key", path, f"unknown key `{printable(key)}` here; it belongs under `{section}:`")
    return error(
        "unknown-key", path, f"unknown key `{printable(key)}`{suggest_word(key, known_keys)}", nearest_key or ""
    )


def _find_section_of(key: str, parent: YamlPath, sections: Iterable[str]) -> str | None:
    """Return the section that a key belongs in if it is indented one level too little."""
    return next(
        (name for name in sections for below in schema.at((*parent, name)) if key in below.part("properties")), None
    )


def _explain_tag(path: YamlPath, detail: ErrorDetails, texts: Mapping[YamlPath, str]) -> PresetProblem:
    field = TAGGED.get(path, "type")
    allowed_types = [branch.text("properties", field, "const") for branch in schema.at(path)]
    stated_type = detail["input"].get(field) if isinstance(detail["input"], dict) else None
    if stated_type is None:
        return error("missing", path, f"`{field}` is missing: specify one of {', '.join(allowed_types)}", field)
    close = find_nearest(stated_type, allowed_types) if isinstance(stated_type, str) else None
    guess = f"; did you mean {close}?" if close else ""
    written = texts.get((*path, field)) or format_value(stated_type)
    return error("value", (*path, field), f"must be one of {', '.join(allowed_types)}, not {written}{guess}")


def _is_secret(path: YamlPath) -> bool:
    nodes = schema.at(path)
    return bool(nodes) and set(nodes[0].part("properties")) == {"env", "file"}


def _explain_invalid_secret(detail: ErrorDetails) -> str:
    if detail["type"] == "value_error":
        return "must have exactly one of `env` and `file`"
    return "must be a reference, {env: NAME} or {file: path}; a preset must not contain secrets"


class _NumberAsWritten(float):
    """A number that prints as it was written in the document, such as 23.10 instead of 23.1."""

    def __new__(cls, text: str) -> _NumberAsWritten:
        number = super().__new__(cls, 0.0)
        number.text = text
        return number

    text: str

    def __str__(self) -> str:
        return self.text


def _describe_type(value: object) -> str:
    """Describe the type of a value for an error message, without revealing the contents of a string."""
    if isinstance(value, bool):
        return f"the boolean {format_value(value)}"
    if isinstance(value, int | float):
        return f"the number {format_value(value)}"
    return "a string" if isinstance(value, str) else format_value(value)


def _explain_invalid_value(path: YamlPath, detail: ErrorDetails) -> str:
    kind = detail["type"]
    value = detail["input"]
    context = detail.get("ctx", {})
    if kind in _TYPES:
        return f"must be {_TYPES[kind]}, not {_describe_type(value)}"
    if kind in _BOUNDS:
        relation, key = _BOUNDS[kind]
        return f"must be {relation} {_format_number(context[key])}, not {format_value(value)}"
    if kind in ("string_too_long", "string_too_short", "too_short", "too_long"):
        return _explain_length(detail)
    match kind:
        case "finite_number":
            return "must be a finite number"
        case "bool_type" | "bool_parsing":
            stated = format_value(value) if isinstance(value, str) else _describe_type(value)
            return f"must be true or false, not {stated}"
        case "literal_error":
            return _explain_choices(value, list(map(str, _list_choices(path, detail))))
        case "string_pattern_mismatch":
            pattern = context["pattern"]
            repeated = f": {format_value(value)}" if pattern in _SHOWN else ""
            return PATTERNS.get(pattern, f"must match {pattern}") + repeated
        case "value_error":
            return str(context.get("error", detail["msg"]))
    return detail["msg"].lower()  # fallback; no current model produces other error types


def _explain_length(detail: ErrorDetails) -> str:
    if detail["type"] == "string_too_short":
        return "must not be empty"
    if detail["type"] == "too_short":
        minimum = detail["ctx"]["min_length"]
        return f"must have at least {minimum} {'entry' if minimum == 1 else 'entries'}"
    unit = "entries" if detail["type"] == "too_long" else "characters"
    return f"must have at most {detail['ctx']['max_length']} {unit}; it has {len(detail['input'])}"


def _explain_choices(value: object, choices: list[str]) -> str:
    if len(choices) <= 1:
        return f"must be {''.join(choices)}, not {format_value(value)}"
    close = find_nearest(value, choices) if isinstance(value, str) and value not in choices else None
    guess = f"; did you mean {close}?" if close else ""
    return f"must be one of {', '.join(choices)}, not {format_value(value)}{guess}"


def _format_number(value: float) -> str:
    return f"{value:g}" if isinstance(value, float) else str(value)


def describe_rejection(rejection: ValidationError) -> str:
    """Describe the first problem in a validation error, prefixed with the path of the setting."""
    problem = translate_errors(rejection.errors(include_url=False), {})[0]
    setting = ".".join(map(str, problem.path))
    return f"{setting} {problem.message}" if setting else problem.message

"""Validate a preset's ``env`` field, which sets environment variables for options that have no preset field."""

from __future__ import annotations

import re
from typing import Annotated

from pydantic import AfterValidator, BeforeValidator, Field

from bevel_tui.records.fields import SecretRef

_SECRET_NAME = re.compile(r"(?:.*_)?(?:PASSWORD|PASSWD|SECRET|TOKEN|API_KEY|PRIVATE_KEY)", re.IGNORECASE)


def _coerce_value(value: object) -> object:
    """Validate a value, converting integers and booleans to strings.

    Floats are rejected, because the YAML parser has already lost their original spelling, such as 1.10.
    """
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, int):
        return str(value)
    if isinstance(value, SecretRef):
        return value
    if isinstance(value, dict):
        if len(value) != 1 or not value.keys() <= {"env", "file"}:
            raise ValueError("must be a string or a secret reference: {env: NAME} or {file: PATH}")
        return SecretRef.model_validate(value)
    if not isinstance(value, str):
        raise ValueError("must be a quoted string or a secret reference: {env: NAME} or {file: PATH}")
    if "\0" in value or len(value) > 65536:
        raise ValueError("must be at most 65536 characters long, with no null characters")
    return value


def _refuse_plain_secrets(variables: dict[str, str | SecretRef]) -> dict[str, str | SecretRef]:
    for name, value in variables.items():
        if value and isinstance(value, str) and _SECRET_NAME.fullmatch(name):
            raise ValueError(f"a preset must not contain secrets; write {name}: {{env: {name}}} or {{file: PATH}}")
    return variables


Variables = Annotated[
    dict[
        Annotated[str, Field(pattern=r"^[A-Za-z_][A-Za-z0-9_]*$", max_length=200)],
        Annotated[str | SecretRef, BeforeValidator(_coerce_value, json_schema_input_type=str | int | bool | SecretRef)],
    ],
    Field(max_length=200),
    AfterValidator(_refuse_plain_secrets),
]

"""The base class, constrained string types and secret references used by the `Network` model."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Annotated, Any, Literal, Self

from pydantic import BaseModel, ConfigDict, Field, model_validator

Name = Annotated[str, Field(pattern=r"^[a-z0-9]([-a-z0-9]*[a-z0-9])?$", min_length=1, max_length=63)]
Text = Annotated[str, Field(min_length=1, max_length=1024)]
DnsName = Annotated[
    str,
    Field(
        max_length=253,
        pattern=r"^([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?\.)+[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$",
        examples=["east.example.com"],
    ),
]
IPv4 = Annotated[
    str,
    Field(
        pattern=r"^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])$",
        examples=["192.0.2.1"],
    ),
]
Subject = Annotated[
    str,
    Field(
        max_length=256,
        pattern=r"^[A-Za-z]+=[^,=]+(,[A-Za-z]+=[^,=]+)*$",
        examples=["O=Supplychain,L=51.50/-0.13/London,C=GB"],
    ),
]

DnsMode = Literal["manual", "external-dns", "rfc2136", "skip"]


class Model(BaseModel):
    """Base class for immutable models that reject unknown keys."""

    # The `Network` validator includes the validators of its parts, so few classes need to build their own.
    model_config = ConfigDict(extra="forbid", frozen=True, defer_build=True)

    def has_empty_list(self, name: str) -> bool:
        """Return whether the preset sets a field to an empty list, instead of omitting it."""
        return name in self.model_fields_set and getattr(self, name) == ()

    def model_copy(self, *, update: Mapping[str, Any] | None = None, deep: bool = False) -> Self:
        """Return a copy, in which a list that `update` resets to its empty default does not count as the user's."""
        copied = super().model_copy(update=update, deep=deep)
        for name in update or ():
            is_emptied = copied.has_empty_list(name) and not self.has_empty_list(name)
            if is_emptied and type(self).model_fields[name].default == ():
                copied.model_fields_set.discard(name)
        return copied


class SecretRef(Model):
    """A reference to a secret. bevel-tui reads the secret only when it is needed. Set either `env` or `file`."""

    # Users of `bevel_tui.api` instantiate this class, and a model has no signature until it is built.
    model_config = ConfigDict(defer_build=False)

    env: str | None = Field(
        None, description="Name of an environment variable.", pattern=r"^[A-Za-z_][A-Za-z0-9_]*$", max_length=255
    )
    file: str | None = Field(
        None,
        description="Path to a file that contains the value. A trailing newline is ignored.",
        min_length=1,
        max_length=1024,
    )

    @model_validator(mode="after")
    def _require_one_source(self) -> SecretRef:
        if (self.env is None) == (self.file is None):
            raise ValueError("exactly one of env and file must be specified")
        return self

"""The base class, constrained string types and secret references used by the `Network` model."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated, Literal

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


@dataclass(frozen=True, slots=True)
class EmptyMeans:
    """Marks a list field whose default stands for more than "none". Users must omit it instead of leaving it empty."""

    default: str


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

"""The preset's `consortium` section, with which separate operators sign their bundles and deliver them."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Annotated

from pydantic import AfterValidator, Field, ValidationInfo, field_validator, model_validator

from bevel_tui.records.fields import Model, Text

_UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")
_ED25519_KEY = re.compile(r"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI[A-P][A-Za-z0-9+/]{42}")
#: A login over HTTP is refused, because the user's name is often a token.
_GIT_URL = re.compile(r"https?://[^@\s]+|(ssh://)?([\w.-]+@)?\w[\w.-]*[:/][^:@\s][^@\s]*|file:///\S+")


def _check_id(text: str) -> str:
    if not _UUID.fullmatch(text):
        raise ValueError("must be a random UUID, such as the one that `bevel-tui handoff key` prints")
    return text


def _check_public_key(text: str) -> str:
    if not _ED25519_KEY.fullmatch(text):
        raise ValueError("must be the public key that `bevel-tui handoff key` prints, which begins with ssh-ed25519")
    return text


ConsortiumId = Annotated[str, AfterValidator(_check_id)]
PublicKey = Annotated[str, AfterValidator(_check_public_key)]


def _anchor_path(path: str, info: ValidationInfo) -> str:
    """Make a path absolute, because commands also read the preset from the clusters, in any folder."""
    if path.startswith("~") or not isinstance(info.context, Path):
        return path
    return str((info.context / path).resolve())


class Exchange(Model):
    """A place that all operators can read and write. Set either `git` or `folder`."""

    git: Text | None = Field(
        None, description="URL or path of a Git repository. bevel-tui uses your own `git` and its credentials."
    )
    branch: Annotated[str, Field(pattern=r"^[A-Za-z0-9]+([._/-][A-Za-z0-9]+)*$", max_length=100)] = Field(
        "bevel-tui", description="Branch of the repository. The first deployment creates it."
    )
    folder: Text | None = Field(None, description="Path of a shared folder, relative to the preset.")

    @field_validator("git")
    @classmethod
    def _check_repository(cls, location: str | None, info: ValidationInfo) -> str | None:
        if location is None or (_GIT_URL.fullmatch(location) and ":" in location):
            return location
        if ":" in location or location.startswith("-"):
            raise ValueError("must be a path, an SSH address or an HTTPS URL without a username or password")
        return _anchor_path(location, info)

    @field_validator("folder")
    @classmethod
    def _check_folder(cls, folder: str | None, info: ValidationInfo) -> str | None:
        return folder and _anchor_path(folder, info)

    @model_validator(mode="after")
    def _require_one_place(self) -> Exchange:
        if (self.git is None) == (self.folder is None):
            raise ValueError("exactly one of git and folder must be specified")
        return self


class Consortium(Model):
    """Settings for organizations with their own operators. Each organization then needs a `signing_key`."""

    id: ConsortiumId = Field(description="Random ID of this ledger. Bundles with another ID are rejected.")
    exchange: Exchange | None = Field(
        None,
        description="Where `deploy` publishes and picks up bundles. Without it, use `handoff export` and `handoff import`.",
    )

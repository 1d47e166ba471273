"""Container image tags, which presets and pods use to specify a version."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

TAG_PATTERN = r"^[0-9A-Za-z_][0-9A-Za-z_.-]{0,127}$"
ImageTag = Annotated[str, Field(pattern=TAG_PATTERN)]


def read_name_and_tag(image: str) -> tuple[str, str]:
    """Return the last component of an image's repository (which a mirror preserves), and its tag or shortened digest."""
    reference, _, digest = image.partition("@")
    name, _, tag = reference.rpartition("/")[2].partition(":")
    return name, tag or digest[:19] or "latest"

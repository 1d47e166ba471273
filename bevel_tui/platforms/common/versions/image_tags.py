"""The tags of container images, by which presets and pods name a version."""

from __future__ import annotations

from typing import Annotated

from pydantic import Field

TAG_PATTERN = r"^[0-9A-Za-z_][0-9A-Za-z_.-]{0,127}$"
ImageTag = Annotated[str, Field(pattern=TAG_PATTERN)]


def read_name_and_tag(image: str) -> tuple[str, str]:
    """The last part of an image's repository, which a mirror keeps, and its tag or else the beginning of its digest."""
    reference, _, digest = image.partition("@")
    name, _, tag = reference.rpartition("/")[2].partition(":")
    return name, tag or digest[:19] or "latest"

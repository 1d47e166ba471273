"""A container image that a deployment builds from the user's source code."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from bevel_tui.records.steps import ObjectRef


@dataclass(frozen=True, slots=True, kw_only=True)
class ImageBuild:
    """`subject` names the code in messages, such as ``chaincode assets``. `image` is the name to push, with its tag."""

    subject: str
    image: str
    deployments: tuple[tuple[str, ObjectRef], ...]
    """The Deployments that run the image, each with its cluster."""
    write_context: Callable[[Path, str], None]
    """Fills an empty folder with the files and a Dockerfile, for an architecture such as ``amd64``. Raises BevelError."""
    arguments: tuple[str, ...] = ()
    """Build arguments as ``NAME=VALUE``."""
    trial_variables: tuple[str, ...] = ()
    """The environment, as ``NAME=VALUE``, with which the image must keep running outside a cluster. Empty: no trial."""

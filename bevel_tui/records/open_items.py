"""What to settle before relying on a network: its backup, who can connect, the loss of a cluster, and its version's advisories."""

from __future__ import annotations

from typing import Literal

from pydantic import BaseModel, ConfigDict

OpenAction = Literal["back-up", "back-up-volumes", "restrict", "spread"]


class OpenItem(BaseModel):
    """Something to settle before relying on a network. A warning also has a short `summary`, and most have an `action`."""

    model_config = ConfigDict(frozen=True, extra="forbid", defer_build=True)

    topic: Literal["backup", "access", "cluster-loss", "advisories"]
    state: Literal["ok", "warning", "unknown"]
    text: str
    summary: str = ""
    action: OpenAction | None = None

"""The progress of the sandbox's sample client, which it logs as JSON lines and the demo displays."""

from __future__ import annotations

from pydantic import BaseModel, ConfigDict


class ClientReport(BaseModel):
    """The totals since the client started, and its latest write. `error` is empty if that write was committed."""

    model_config = ConfigDict(frozen=True)

    committed: int = 0
    failed: int = 0
    write: str = ""
    block: int | None = None
    error: str = ""
    #: the organization that runs the client, which the client itself does not know
    owner: str = ""

"""The progress of a certificate renewal."""

from __future__ import annotations

from typing import Literal

from pydantic import BaseModel, ConfigDict

Role = Literal["ca", "administrator", "user", "orderer", "peer", "tls", "node"]
State = Literal["due", "left", "enrolled", "published", "restarted", "renewed", "restored"]


class Renewal(BaseModel):
    """One identity of an organization (its CA, a node or a person) with the certificates in its Secrets.

    `state`:
    - ``due``: it will be renewed.
    - ``left``: it cannot be renewed; `text` has the reason.
    - ``enrolled``: its new certificates are in its Secrets.
    - ``published``: the ledger's configuration holds its new certificate.
    - ``restarted``: a new pod has read them.
    - ``renewed``: it works with the new certificates.
    - ``restored``: it did not work with them and has the old ones again.

    `ends` is the time at which its first certificate expires, in seconds since the epoch.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

    state: State
    cluster: str
    organization: str
    name: str
    role: Role
    ends: float
    text: str = ""

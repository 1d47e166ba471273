"""The progress of a certificate renewal."""

from __future__ import annotations

from typing import Literal

from pydantic import BaseModel, ConfigDict, Field

Role = Literal["ca", "administrator", "user", "orderer", "peer", "tls", "node"]
State = Literal["due", "left", "enrolled", "published", "restarted", "renewed", "restored"]


class Renewal(BaseModel):
    """The renewal status of one of an organization's identities (its CA, a node or a user).

    `state` is one of:

    - ``due``: the identity will be renewed.
    - ``left``: the identity cannot be renewed, and `text` gives the reason.
    - ``enrolled``: the new certificates are stored in the identity's Secrets.
    - ``published``: the ledger's configuration contains the new certificate.
    - ``restarted``: a new pod has loaded the new certificates.
    - ``renewed``: the new certificates work.
    - ``restored``: the new certificates did not work, so the old ones were restored.

    `ends` is the earliest expiry time of the identity's certificates, in seconds since the epoch. It is 0 in the
    single ``left`` record of an organization whose cluster does not respond.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

    state: State
    cluster: str
    organization: str
    name: str
    role: Role
    ends: float
    text: str = ""
    #: whether a ``left`` certificate is the user's to replace, so that `renew` reports it without failing
    is_reminder: bool = Field(default=False, exclude=True)

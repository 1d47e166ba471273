"""The record type for a network's certificates, including where they were found and when they expire."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal


@dataclass(frozen=True, slots=True, kw_only=True)
class Certificate:
    """A certificate that was found in a Secret or in a TLS handshake.

    `not_after` is in seconds since the epoch, and `left` is the number of seconds until then, by the cluster's clock.
    `place` is ``namespace/Secret``, where `key` is the data key, or ``host:port`` if `source` is ``handshake``.
    `copies` lists other Secrets with the same certificate, as ``cluster: namespace/Secret``. `organization` is empty
    for a cluster's gateway.
    """

    not_after: float
    left: float
    cluster: str
    network: str
    platform: str
    organization: str
    source: Literal["secret", "handshake"]
    place: str
    key: str
    subject: str
    issuer: str
    authority: bool
    fingerprint: str
    copies: tuple[str, ...] = ()

"""The DNS state of a cluster's domain: required records, and answers of name servers."""

from __future__ import annotations

from pydantic import BaseModel, ConfigDict

from bevel_tui.records.events import DnsChange, DnsRecord


class DomainState(BaseModel):
    """The DNS state of one domain.

    - `records`: the records that the zone must contain; empty while the gateway has no address.
    - `addresses`: the gateway's addresses. `servers`: the present answer of each name server, as text.
    - `zone`: None if it was not found or not requested (mode skip).
    - `problem`: the missing part in one line; empty if `ready`.
    - `hindrance`: the reason why external-dns will not create the records, with a remedy; empty if there is none.
    - `changes`: `records` compared with their zones.
    - `service`: None for a Gateway. `annotations`: those for external-dns that the Service has; None if it was not read.
    - `dns_provider`: the cloud that probably hosts the zone, as in `clusters[].provider`.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

    cluster: str
    domain: str
    mode: str
    ready: bool = False
    addresses: tuple[str, ...] = ()
    records: tuple[DnsRecord, ...] = ()
    servers: dict[str, str] = {}
    zone: str | None = None
    service: str | None = None
    context: str | None = None
    problem: str = ""
    hindrance: str = ""
    changes: tuple[DnsChange, ...] = ()
    annotations: dict[str, str] | None = None
    dns_provider: str | None = None

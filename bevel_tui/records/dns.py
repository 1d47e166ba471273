"""The DNS state of a cluster's domain, including the required records and the responses of the name servers."""

from __future__ import annotations

from pydantic import BaseModel, ConfigDict

from bevel_tui.records.events import DnsChange, DnsRecord


class DomainState(BaseModel):
    """The DNS state of one domain.

    - `records`: the records that the zone must contain; empty while the gateway has no address.
    - `addresses`: the gateway's addresses.
    - `servers`: the current response from each name server, as text.
    - `zone`: the DNS zone, or None if it was not found or not looked up (in skip mode).
    - `problem`: a one-line description of what is missing; empty if `ready` is true.
    - `hindrance`: why external-dns will not create the records, and how to fix that; empty if nothing blocks it.
    - `changes`: the differences between `records` and the contents of their zones.
    - `service`: the gateway's Service, or None for a Gateway.
    - `annotations`: the Service's external-dns annotations, or None if the Service was not read.
    - `dns_provider`: the cloud provider that probably hosts the zone, as in `clusters[].provider`.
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

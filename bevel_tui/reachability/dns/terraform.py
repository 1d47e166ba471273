"""Render DNS records as Terraform or OpenTofu resources, for use in a module that already configures the provider.

Zones are only referenced, never managed, so `terraform destroy` removes nothing but the network's records.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from bevel_tui.reachability.dns.record_sets import RecordSet, list_record_sets
from bevel_tui.records.events import DnsChange

#: a substring of each provider's name server hostnames, keyed by the value of `clusters[].provider`
_NAME_SERVERS = {
    "aws": ".awsdns-",
    "azure": ".azure-dns.",
    "gcp": ".googledomains.com",
    "digitalocean": ".digitalocean.com",
}
PROVIDERS = tuple(_NAME_SERVERS)
#: the other providers overwrite an existing record (AWS does so with ``allow_overwrite``)
_NO_OVERWRITE = ("azure", "digitalocean")
_AZURERM_4 = "# For azurerm 4, replace private_dns_zone_id with zone_name and resource_group_name."


def detect_provider(name_servers: Iterable[str], cluster_provider: str) -> str | None:
    """Return the cloud provider that hosts a zone, based on its name servers.

    Fall back to the cluster's provider if the name servers are not recognized, as with a private zone.
    """
    by_server = (name for server in name_servers for name, part in _NAME_SERVERS.items() if part in server)
    return next(by_server, cluster_provider if cluster_provider in PROVIDERS else None)


def render(changes: Sequence[DnsChange], provider: str | None) -> Iterator[str]:
    """Yield the lines of a Terraform file for `provider`, which is one of `PROVIDERS`."""
    if provider is None:
        yield f"# Run: bevel-tui dns -o terraform --provider {'|'.join(PROVIDERS)}"
        return
    blocks: list[str] = []
    for record_set in list_record_sets(changes):
        if not record_set.values:
            blocks.append(f"# Delete {record_set.name} {record_set.type} first.")
            continue
        shared, *resources = _WRITERS[provider](record_set)
        if record_set.present and provider in _NO_OVERWRITE:
            resources[0] = f"# {record_set.name} {record_set.type} exists. Import or delete it first.\n{resources[0]}"
        blocks += [shared, *resources]
    yield "\n\n".join(dict.fromkeys(filter(None, blocks)))


def _write_aws(record_set: RecordSet) -> list[str]:
    zone = _name_zone(record_set)
    arguments = {
        "zone_id": f"data.aws_route53_zone.{zone}.zone_id",
        **_encode(name=record_set.name, type=record_set.type, ttl=record_set.ttl, records=record_set.values),
        **(_encode(allow_overwrite=True) if record_set.present else {}),
    }
    return [
        _write_block(
            f'data "aws_route53_zone" "{zone}"', _encode(name=record_set.zone, private_zone=record_set.is_private)
        ),
        _write_block(f'resource "aws_route53_record" "{_name_resource(record_set)}"', arguments),
    ]


def _write_azure(record_set: RecordSet) -> list[str]:
    zone = _name_zone(record_set)
    group = f"{_name_zone(record_set)}_resource_group"
    shared = _write_variable(group, f"The resource group of the zone {record_set.zone}")
    place = {"resource_group_name": f"var.{group}", **_encode(zone_name=record_set.zone)}
    if record_set.is_private:  # [terraform-provider-azurerm: website/docs/guides/5.0-upgrade-guide.html.markdown]
        lookup = {"resource_group_name": f"var.{group}", **_encode(name=record_set.zone)}
        shared += f"\n\n{_AZURERM_4}\n" + _write_block(f'data "azurerm_private_dns_zone" "{zone}"', lookup)
        place = {"private_dns_zone_id": f"data.azurerm_private_dns_zone.{zone}.id"}
    kind = f"azurerm_{'private_' if record_set.is_private else ''}dns_{record_set.type.lower()}_record"
    arguments = {
        **place,
        **_encode(name=record_set.relative_name, ttl=record_set.ttl),
        **(
            _encode(record=record_set.values[0].rstrip("."))
            if record_set.type == "CNAME"
            else _encode(records=record_set.values)
        ),
    }
    return [shared, _write_block(f'resource "{kind}" "{_name_resource(record_set)}"', arguments)]


def _write_gcp(record_set: RecordSet) -> list[str]:
    variable = f"{_name_zone(record_set)}_managed_zone"
    arguments = {
        "managed_zone": f"var.{variable}",
        **_encode(name=f"{record_set.name}.", type=record_set.type, ttl=record_set.ttl, rrdatas=record_set.values),
    }
    return [
        _write_variable(variable, f"The name of the zone {record_set.zone} in Cloud DNS"),
        _write_block(f'resource "google_dns_record_set" "{_name_resource(record_set)}"', arguments),
    ]


def _write_digitalocean(record_set: RecordSet) -> list[str]:
    resources = (
        _write_block(
            f'resource "digitalocean_record" "{_name_resource(record_set)}_{number}"',
            _encode(
                domain=record_set.zone,
                name=record_set.relative_name,
                type=record_set.type,
                ttl=record_set.ttl,
                value=value,
            ),
        )
        for number, value in enumerate(record_set.values, start=1)
    )
    return ["", *resources]


def _name_zone(record_set: RecordSet) -> str:
    """Return the Terraform name for a zone.

    The name is based on the record's domain rather than the zone, so that it stays unique when two networks share a
    zone and a Terraform module.
    """
    return f"zone_of_{record_set.name.removeprefix('*.').replace('.', '_')}"


def _name_resource(record_set: RecordSet) -> str:
    return f"{record_set.type.lower()}_{record_set.name.replace('*', 'wildcard').replace('.', '_')}"


def _encode(**arguments: object) -> dict[str, str]:
    return {name: json.dumps(value) for name, value in arguments.items()}


def _write_variable(name: str, description: str) -> str:
    return _write_block(f'variable "{name}"', {**_encode(description=description), "type": "string"})


def _write_block(head: str, arguments: Mapping[str, str]) -> str:
    width = max(map(len, arguments))
    return "\n".join([f"{head} {{", *(f"  {name:{width}} = {value}" for name, value in arguments.items()), "}"])


#: each writer returns the block shared by all of a domain's record sets, followed by the resources
_WRITERS: dict[str, Callable[[RecordSet], list[str]]] = {
    "aws": _write_aws,
    "azure": _write_azure,
    "gcp": _write_gcp,
    "digitalocean": _write_digitalocean,
}

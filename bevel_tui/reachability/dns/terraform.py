"""The records as resources of Terraform or OpenTofu, for the module that already configures the provider. Pure.

The zones themselves are only referred to, so that `terraform destroy` removes nothing but the network's records.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

from bevel_tui.reachability.dns.record_sets import RecordSet, list_record_sets
from bevel_tui.records.events import DnsChange

#: a part of the names of each provider's name servers, by the value of `clusters[].provider`
_NAME_SERVERS = {
    "aws": ".awsdns-",
    "azure": ".azure-dns.",
    "gcp": ".googledomains.com",
    "digitalocean": ".digitalocean.com",
}
PROVIDERS = tuple(_NAME_SERVERS)
#: the others replace an existing record, AWS with ``allow_overwrite``
_NO_OVERWRITE = ("azure", "digitalocean")
_AZURERM_4 = "# For azurerm 4, replace private_dns_zone_id with zone_name and resource_group_name."


def detect_provider(name_servers: Iterable[str], cluster_provider: str) -> str | None:
    """Return the cloud that hosts a zone. If its servers do not tell, as for a private zone, it is the cluster's."""
    by_server = (name for server in name_servers for name, part in _NAME_SERVERS.items() if part in server)
    return next(by_server, cluster_provider if cluster_provider in PROVIDERS else None)


def render(changes: Sequence[DnsChange], provider: str | None) -> Iterator[str]:
    """Yield the lines of a file for one of `PROVIDERS`."""
    if provider is None:
        yield f"# Run: bevel-tui dns -o terraform --provider {'|'.join(PROVIDERS)}"
        return
    blocks: list[str] = []
    for each in list_record_sets(changes):
        if not each.values:
            blocks.append(f"# Delete {each.name} {each.type} first.")
            continue
        shared, *resources = _WRITERS[provider](each)
        if each.present and provider in _NO_OVERWRITE:
            resources[0] = f"# {each.name} {each.type} exists. Import or delete it first.\n{resources[0]}"
        blocks += [shared, *resources]
    yield "\n\n".join(dict.fromkeys(filter(None, blocks)))


def _write_aws(each: RecordSet) -> list[str]:
    zone = _name_zone(each)
    arguments = {
        "zone_id": f"data.aws_route53_zone.{zone}.zone_id",
        **_encode(name=each.name, type=each.type, ttl=each.ttl, records=each.values),
        **(_encode(allow_overwrite=True) if each.present else {}),
    }
    return [
        _write_block(f'data "aws_route53_zone" "{zone}"', _encode(name=each.zone, private_zone=each.is_private)),
        _write_block(f'resource "aws_route53_record" "{_name_resource(each)}"', arguments),
    ]


def _write_azure(each: RecordSet) -> list[str]:
    zone, group = _name_zone(each), f"{_name_zone(each)}_resource_group"
    shared = _write_variable(group, f"The resource group of the zone {each.zone}")
    place = {"resource_group_name": f"var.{group}", **_encode(zone_name=each.zone)}
    if each.is_private:  # [terraform-provider-azurerm: website/docs/guides/5.0-upgrade-guide.html.markdown]
        lookup = {"resource_group_name": f"var.{group}", **_encode(name=each.zone)}
        shared += f"\n\n{_AZURERM_4}\n" + _write_block(f'data "azurerm_private_dns_zone" "{zone}"', lookup)
        place = {"private_dns_zone_id": f"data.azurerm_private_dns_zone.{zone}.id"}
    kind = f"azurerm_{'private_' if each.is_private else ''}dns_{each.type.lower()}_record"
    arguments = {
        **place,
        **_encode(name=each.relative_name, ttl=each.ttl),
        **(_encode(record=each.values[0].rstrip(".")) if each.type == "CNAME" else _encode(records=each.values)),
    }
    return [shared, _write_block(f'resource "{kind}" "{_name_resource(each)}"', arguments)]


def _write_gcp(each: RecordSet) -> list[str]:
    variable = f"{_name_zone(each)}_managed_zone"
    arguments = {
        "managed_zone": f"var.{variable}",
        **_encode(name=f"{each.name}.", type=each.type, ttl=each.ttl, rrdatas=each.values),
    }
    return [
        _write_variable(variable, f"The name of the zone {each.zone} in Cloud DNS"),
        _write_block(f'resource "google_dns_record_set" "{_name_resource(each)}"', arguments),
    ]


def _write_digitalocean(each: RecordSet) -> list[str]:
    resources = (
        _write_block(
            f'resource "digitalocean_record" "{_name_resource(each)}_{number}"',
            _encode(domain=each.zone, name=each.relative_name, type=each.type, ttl=each.ttl, value=value),
        )
        for number, value in enumerate(each.values, start=1)
    )
    return ["", *resources]


def _name_zone(each: RecordSet) -> str:
    """Two networks can share a zone and a module, so the name is that of the record's domain."""
    return f"zone_of_{each.name.removeprefix('*.').replace('.', '_')}"


def _name_resource(each: RecordSet) -> str:
    return f"{each.type.lower()}_{each.name.replace('*', 'wildcard').replace('.', '_')}"


def _encode(**arguments: object) -> dict[str, str]:
    return {name: json.dumps(value) for name, value in arguments.items()}


def _write_variable(name: str, description: str) -> str:
    return _write_block(f'variable "{name}"', {**_encode(description=description), "type": "string"})


def _write_block(head: str, arguments: Mapping[str, str]) -> str:
    width = max(map(len, arguments))
    return "\n".join([f"{head} {{", *(f"  {name:{width}} = {value}" for name, value in arguments.items()), "}"])


#: each returns the block that the sets of a domain share, and then the resources
_WRITERS: dict[str, Callable[[RecordSet], list[str]]] = {
    "aws": _write_aws,
    "azure": _write_azure,
    "gcp": _write_gcp,
    "digitalocean": _write_digitalocean,
}

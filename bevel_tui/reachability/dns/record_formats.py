"""Render a list of DNS changes (see `zone_changes`) as a table, a zone file, or input for a DNS provider's tools.

The output only touches the listed names. Unknown values, such as a resource group, become shell variables, so that a
pasted command fails instead of changing the wrong thing. This module does no I/O.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Literal, get_args

from bevel_tui.reachability.dns import terraform
from bevel_tui.reachability.dns.record_sets import RecordSet, list_record_sets, list_zones
from bevel_tui.reachability.dns.zone_changes import NameContent, is_done, list_changes
from bevel_tui.reachability.dns_records import is_in_domain, zone_line
from bevel_tui.records.commands import ShellCommand
from bevel_tui.records.dns import DomainState
from bevel_tui.records.events import DnsChange, DnsWaiting
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS
from bevel_tui.text.shell import quoted

Form = Literal["table", "zone", "route53", "azure", "gcp", "digitalocean", "external-dns", "nsupdate", "terraform"]
FORMS: tuple[Form, ...] = get_args(Form)
#: the formats whose tool takes the zone as an argument
SINGLE_ZONE_FORMS: tuple[Form, ...] = ("zone", "route53", "gcp")
#: the formats whose text contains the zone's name, or names that are relative to it
ZONE_NAMING_FORMS: tuple[Form, ...] = ("azure", "digitalocean", "nsupdate", "terraform")


def render_domain(domain: DomainState | DnsWaiting, form: Form) -> str:
    """Render one domain's changes, without a trailing newline.

    Single-zone formats only include the domain's own zone.
    """
    changes = get_changes(domain)
    if form == "external-dns":
        annotations = domain.annotations if isinstance(domain, DomainState) else None
        return render_annotation(changes, domain.context, domain.service, annotations)
    if form in SINGLE_ZONE_FORMS:
        changes = [change for change in changes if change.zone == changes[0].zone]
    return render_changes(changes, form, domain.dns_provider if isinstance(domain, DomainState) else None)


def get_changes(domain: DomainState | DnsWaiting) -> Sequence[DnsChange]:
    """Return a domain's DNS changes.

    Events from older versions only have records, and at most one zone, so the changes are derived from those.
    """
    inside = (record.name for record in domain.records if is_in_domain(record.name, domain.zone))
    return domain.changes or list_changes(domain.records, dict.fromkeys(inside, NameContent(domain.zone)))


def render_changes(changes: Sequence[DnsChange], form: Form, provider: str | None = None) -> str:
    """Render changes in any format except ``external-dns``, without a trailing newline.

    `provider` only applies to Terraform.
    """
    if form not in ("table", "zone"):
        changes = _drop_unknown_domains(changes)
    lines = terraform.render(changes, provider) if form == "terraform" else _RENDERERS[form](changes)
    return "\n".join(lines) if changes else ""


def _drop_unknown_domains(changes: Sequence[DnsChange]) -> list[DnsChange]:
    """Drop changes to a bare domain whose current records are unknown.

    The bare domain is optional and may be used by a website, so no command should overwrite it blindly.
    """
    names = {change.name for change in changes}
    return [change for change in changes if change.present is not None or f"*.{change.name}" not in names]


def describe_replacement(change: DnsChange) -> str:
    """Return a sentence that lists the records a change replaces, or "" if the change only adds records."""
    if not change.present or is_done(change):
        return ""
    return f"This replaces {', '.join(f'{record.type} {record.value}' for record in change.present)} at {change.name}."


def _render_table(changes: Sequence[DnsChange]) -> Iterator[str]:
    records = (record for change in changes for record in change.wanted)
    rows = [("NAME", "TYPE", "TTL", "VALUE"), *((r.name, r.type, str(r.ttl), r.value) for r in records)]
    widths = [max(len(row[column]) for row in rows) for column in range(3)]
    for row in rows:
        yield "  ".join([*(cell.ljust(width) for cell, width in zip(row, widths, strict=False)), row[3]])


def _render_zone(changes: Sequence[DnsChange]) -> Iterator[str]:
    for change in changes:
        if not is_done(change):
            yield from (f"; remove: {zone_line(record)}" for record in change.present or ())
        yield from map(zone_line, change.wanted)


def _render_route53(changes: Sequence[DnsChange]) -> Iterator[str]:
    """Render a Route 53 change batch. Correct records are included too, because Route 53 rejects an empty batch."""

    def describe(record_set: RecordSet) -> dict[str, object]:
        values = [{"Value": value} for value in record_set.values or record_set.present]
        return {
            "Action": "UPSERT" if record_set.values else "DELETE",
            "ResourceRecordSet": {
                "Name": f"{record_set.name}.",
                "Type": record_set.type,
                "TTL": record_set.ttl,
                "ResourceRecords": values,
            },
        }

    comment = f"Names of a ledger in {changes[0].zone}"[:256]
    yield json.dumps({"Comment": comment, "Changes": list(map(describe, list_record_sets(changes)))}, indent=2)


def _render_commands(write: Callable[[RecordSet], Iterator[str]]) -> Callable[[Sequence[DnsChange]], Iterator[str]]:
    def render(changes: Sequence[DnsChange]) -> Iterator[str]:
        for record_set in list_record_sets(changes):
            yield from (
                [f"# {record_set.name} {record_set.type} is correct"] if record_set.is_done else write(record_set)
            )

    return render


def _write_azure(record_set: RecordSet) -> Iterator[str]:
    start = f"az network {'private-dns' if record_set.is_private else 'dns'} record-set {record_set.type.lower()}"
    place = f'--resource-group "$RESOURCE_GROUP" --zone-name {record_set.zone}'
    name = quoted(record_set.relative_name)
    if not record_set.values:
        yield f"{start} delete {place} --name {name} --yes"
        return
    if not record_set.present:
        yield f"{start} create {place} --name {name} --ttl {record_set.ttl}"
    if record_set.type == "CNAME":
        yield f"{start} set-record {place} --record-set-name {name} --cname {record_set.values[0].rstrip('.')}"
        return
    option = "--ipv4-address" if record_set.type == "A" else "--ipv6-address"
    for verb, values in (("add-record", record_set.added), ("remove-record", record_set.removed)):
        yield from (f"{start} {verb} {place} --record-set-name {name} {option} {value}" for value in values)


def _write_gcp(record_set: RecordSet) -> Iterator[str]:
    arguments = f'{quoted(f"{record_set.name}.")} --zone="$MANAGED_ZONE" --type={record_set.type}'
    if record_set.values:
        verb = "update" if record_set.present else "create"
        yield f"gcloud dns record-sets {verb} {arguments} --ttl={record_set.ttl} --rrdatas={','.join(record_set.values)}"
    else:
        yield f"gcloud dns record-sets delete {arguments}"


def _write_digitalocean(record_set: RecordSet) -> Iterator[str]:
    """Yield the doctl commands for a record set. doctl deletes records by ID, so the delete command looks the ID up
    first.
    """
    start = "doctl compute domain records"
    for value in record_set.removed:
        condition = f'$2 == "{record_set.type}" && $3 == "{record_set.relative_name}"'
        if record_set.type != "CNAME":
            condition += f' && $4 == "{value}"'
        program = quoted(f"{condition} {{print $1}}")
        ids = f"{start} list {record_set.zone} --format ID,Type,Name,Data --no-header | awk {program}"
        yield f"{start} delete {record_set.zone} $({ids}) --force"
    for value in record_set.added:
        yield (
            f"{start} create {record_set.zone} --record-type {record_set.type} --record-name {quoted(record_set.relative_name)} "
            f"--record-data {value} --record-ttl {record_set.ttl}"
        )


def _render_nsupdate(changes: Sequence[DnsChange]) -> Iterator[str]:
    """Render one nsupdate request per zone.

    The server rejects the request if the records have changed since they were read.
    """
    for zone in list_zones(changes):
        open_changes = [change for change in changes if change.zone == zone and not is_done(change)]
        if not open_changes:
            yield f"; the records in {zone} are correct"
            continue
        yield f"zone {zone}."
        for change in open_changes:
            yield from _list_prerequisites(change)
            for record_set in list_record_sets([change]):
                yield from (
                    f"update delete {record_set.name}. {record_set.type} {value}" for value in record_set.removed
                )
                yield from (
                    f"update add {record_set.name}. {record_set.ttl} {record_set.type} {value}"
                    for value in record_set.added
                )
        yield "send"


def _list_prerequisites(change: DnsChange) -> Iterator[str]:
    """Yield the nsupdate prerequisites for a change.

    Without them, a server would ignore an update that mixes a CNAME with other records, and still report success (RFC
    2136, 3.4.2.2).
    """
    if not change.present and change.wanted[0].type == "CNAME":
        yield f"prereq nxdomain {change.name}."
        return
    record_sets = list_record_sets([change])
    for record_set in record_sets:
        yield from (f"prereq yxrrset {record_set.name}. {record_set.type} {value}" for value in record_set.present)
        if not record_set.present:
            yield f"prereq nxrrset {record_set.name}. {record_set.type}"
    if all(record_set.type != "CNAME" for record_set in record_sets):
        yield f"prereq nxrrset {change.name}. CNAME"


def _add_names(annotation: str, names: Sequence[str]) -> str | None:
    """Return the annotation value with the missing names appended, or None if no name is missing."""
    announced = [entry.strip() for entry in annotation.split(",") if entry.strip()]
    known = {entry.rstrip(".") for entry in announced}
    missing = [f"{name}." for name in names if name not in known]
    return ",".join(announced + missing) if missing else None


def render_annotation(
    changes: Sequence[DnsChange], context: str | None, service: str | None, annotations: Mapping[str, str] | None
) -> str:
    """Return the kubectl commands that add the names to a Service (``namespace/name``) for external-dns.

    `annotations` are the Service's current annotations, or None if they are unknown. The commands fail if the
    annotations have changed in the meantime.
    """
    namespace, _, name = (service or '"$NAMESPACE"/"$GATEWAY_SERVICE"').rpartition("/")
    names = [change.name for change in _drop_unknown_domains(changes)]
    additions = []
    patch = []
    for annotation in ANNOTATIONS:
        text = (annotations or {}).get(annotation)
        value = _add_names(text or "", names)
        if value is None:
            continue
        path = f"/metadata/annotations/{annotation.replace('/', '~1')}"
        if text is None:
            additions.append(quoted(f"{annotation}={value}"))
        else:
            patch += [{"op": "test", "path": path, "value": text}, {"op": "replace", "path": path, "value": value}]
    edits = [("annotate", "service", name, *additions)] if additions else []
    if patch:
        document = quoted(json.dumps(patch, separators=(",", ":")))
        edits.append(("patch", "service", name, "--type", "json", "--patch", document))
    # the namespace is an argument, because it can be a shell variable, which must not be quoted
    commands = [ShellCommand("kubectl", ("-n", namespace, *edit)).for_context(context).spell() for edit in edits]
    return "\n".join(commands) or (f"# Service {service} already has these names" if names else "")


_RENDERERS: dict[Form, Callable[[Sequence[DnsChange]], Iterator[str]]] = {
    "table": _render_table,
    "zone": _render_zone,
    "route53": _render_route53,
    "azure": _render_commands(_write_azure),
    "gcp": _render_commands(_write_gcp),
    "digitalocean": _render_commands(_write_digitalocean),
    "nsupdate": _render_nsupdate,
}

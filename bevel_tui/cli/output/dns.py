"""The output of `bevel-tui dns`: a table, records in a DNS provider's format, or JSON."""

from __future__ import annotations

import json
import sys
from collections.abc import Iterable, Sequence

from bevel_tui.cli.output.text_stream import TextStream, print_text
from bevel_tui.reachability.dns import record_formats
from bevel_tui.reachability.dns.record_formats import Form, describe_replacement, render_changes, render_domain
from bevel_tui.reachability.dns.record_sets import list_zones
from bevel_tui.reachability.dns.terraform import PROVIDERS
from bevel_tui.reachability.dns.zone_changes import move_into_zone
from bevel_tui.records.dns import DomainState
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import DnsChange
from bevel_tui.text.display.state_labels import style
from bevel_tui.text.enumerations import join_names

JSON_VERSION = 1


def print_table(printer: TextStream, states: Sequence[DomainState]) -> None:
    """Print each domain's records and the current response from each name server."""
    if not states:
        printer.line("This network has no gateway, so it needs no DNS records.")
    for state in states:
        _print_heading(printer, state)
        _print_domain(printer, state)
        printer.line("")
    if any(state.records for state in states):
        forms = ", ".join(form for form in record_formats.FORMS if form != "table")
        printer.line(("Other formats with -o: ", "dim"), (forms, "dim"))


def _print_heading(printer: TextStream, state: DomainState) -> None:
    answer = ("resolves to its gateway", style("ok"))
    if not state.ready:
        answer = ("does not resolve to its gateway yet", style("waiting"))
    kind = "private zone" if any(change.is_private for change in state.changes) else "zone"
    zone = f", {kind} {state.zone}" if state.zone else ""
    printer.line((state.domain, "bold"), f"  ({state.cluster}, mode {state.mode}{zone}): ", answer)


def _print_domain(printer: TextStream, state: DomainState) -> None:
    records = render_domain(state, "table").splitlines() if state.records else []
    for record in records:
        printer.write_unwrapped(f"  {record}")
    for line in filter(None, map(describe_replacement, state.changes)):
        printer.line(f"  {line}")
    for server, answer in state.servers.items():
        printer.line((f"  {server} returns: {answer}", "dim"))
    if state.problem:
        printer.line(f"  waiting for {state.problem}")
    if state.hindrance:
        printer.line((f"  but {state.hindrance}", style("warning")))


def select_zone(states: Sequence[DomainState], zone: str) -> list[DomainState]:
    """Filter the domains' records to those in `zone`. Raises BevelError(USAGE) if the zone has none.

    If the zone is not visible from this machine (a private zone, for example), its records will have been assigned to a
    parent zone. They are reassigned to `zone`.
    """
    selected = []
    for state in states:
        changes = tuple(filter(None, (move_into_zone(change, zone) for change in state.changes)))
        records = tuple(record for change in changes for record in change.wanted)
        if changes or (not state.changes and f".{state.domain}".endswith(f".{zone}")):
            selected.append(state.model_copy(update={"changes": changes, "records": records}))
    if not selected:
        raise BevelError(Code.USAGE, f"None of the records belong in zone {zone}.", remedy=_suggest_zones(states))
    return selected


def print_changes(states: Sequence[DomainState], form: Form, provider: str | None) -> None:
    """Print the changes for all domains in a form suitable for a file or shell, with notes on stderr.

    Raises BevelError(USAGE).
    """
    changes = [change for state in states for change in state.changes]
    zones = list_zones(changes)
    has_too_many_zones = form in record_formats.SINGLE_ZONE_FORMS and len(zones) > 1
    if form in record_formats.ZONE_NAMING_FORMS or has_too_many_zones:
        _require_known_zones(states, form)
    if has_too_many_zones:
        message = f"The {form} format supports only one zone, but the records are in {len(zones)} zones."
        raise BevelError(Code.USAGE, message, remedy=_suggest_zones(states))
    sys.stdout.writelines(f"{text}\n" for text in _render_texts(states, changes, form, provider) if text)
    _print_notes(_explain_no_changes(state) for state in states if not state.changes)
    if form != "external-dns":
        _print_notes(map(describe_replacement, changes))


def _explain_no_changes(state: DomainState) -> str:
    if state.problem:
        return f"{state.domain}: waiting for {state.problem}"
    return f"{state.domain}: nothing to create"


def _require_known_zones(states: Sequence[DomainState], form: Form) -> None:
    unknown = [state for state in states if any(change.is_zone_guessed for change in state.changes)]
    if not unknown:
        return
    guess = next(change.zone for change in unknown[0].changes if change.is_zone_guessed)
    answers = (f"{server} returns: {answer}" for state in unknown for server, answer in state.servers.items())
    raise BevelError(
        Code.USAGE,
        f"The {form} format needs the DNS zone of {join_names([state.domain for state in unknown])}, "
        "which could not be looked up.",
        details=tuple(dict.fromkeys(answers)),
        remedy=f"Name the zone that will hold the records, as in --zone {guess}.",
    )


def _render_texts(
    states: Sequence[DomainState], changes: list[DnsChange], form: Form, provider: str | None
) -> list[str]:
    if form == "external-dns":
        return [_render_annotation(state) for state in states if state.changes]
    if form == "terraform" and provider is None:
        return _render_terraform(states)
    return [render_changes(changes, form, provider)]


def _print_notes(notes: Iterable[str]) -> None:
    for note in filter(None, notes):
        print_text(note, err=True)


def _suggest_zones(states: Sequence[DomainState]) -> str:
    zones = list_zones([change for state in states for change in state.changes])
    options = ", ".join(f"--zone {zone}" for zone in zones)
    return f"Run the command once for each zone: {options}." if options else "No zones are known yet."


def _render_annotation(state: DomainState) -> str:
    if state.service is None:
        raise BevelError(
            Code.USAGE,
            f"The Gateway in cluster {state.cluster} has no Service that this network can annotate.",
            remedy="Set `dns.mode: external-dns` in the preset, and deploy. bevel-tui then creates a Service for the DNS names.",
        )
    return render_domain(state, "external-dns")


def _render_terraform(states: Sequence[DomainState]) -> list[str]:
    """Render each zone's records as Terraform resources for the cloud provider that hosts the zone."""
    providers = {state.changes[0].zone: state.dns_provider for state in reversed(states) if state.changes}
    by_provider: dict[str, list[DnsChange]] = {}
    for change in (change for state in states for change in state.changes):
        provider = providers.get(change.zone)
        if provider is None:
            raise BevelError(
                Code.USAGE,
                f"bevel-tui cannot determine which cloud hosts zone {change.zone}.",
                remedy=f"Add --provider with one of: {', '.join(PROVIDERS)}. To select one zone, add --zone.",
            )
        by_provider.setdefault(provider, []).append(change)
    return ["\n\n".join(render_changes(changes, "terraform", provider) for provider, changes in by_provider.items())]


def to_json(states: Sequence[DomainState], *, network: str) -> str:
    """Return a JSON object with `version`, `network` and `domains` (a list of `records.dns.DomainState`)."""
    domains = [state.model_dump(mode="json") for state in states]
    return json.dumps({"version": JSON_VERSION, "network": network, "domains": domains}, indent=2)

"""The output of `bevel-tui status`: a table or JSON."""

from __future__ import annotations

import dataclasses
import json

from bevel_tui.cli.output.checks import describe_ledgers, ledger_line
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.node_losses import list_node_losses
from bevel_tui.platforms.common.versions.version_facts import describe_advisories, list_advisories
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.overview import ClusterRow, OrganizationRow, Overview
from bevel_tui.views.state_labels import few, glyph, plural, style, word

JSON_VERSION = 1


def text(printer: TextStream, found: Overview, diagnosis: Diagnosis, snapshot: Snapshot) -> None:
    """The verdict on each ledger, then a block for each cluster with a row for each organization. The last line counts the problems."""
    works = list_ledger_lines(snapshot)
    for name, platform in zip(found.networks, found.platforms, strict=True):
        if name in found.stopped:
            printer.line("Network ", (name, "bold"), f" ({platform}) is stopped, and its data is kept")
            printer.line(f"  To resume it: bevel-tui deploy {name}")
            printer.line(f"  To delete its data: bevel-tui destroy {name} --purge-data")
            continue
        printer.line("Network ", (name, "bold"), f" ({platform})")
        ledger_line(printer, [result for result in works if result.target == name])
        for network in snapshot.networks:
            for loss in list_node_losses(snapshot, network) if network.name == name else ():
                printer.line(("Risk", "bold"), "    ", str(loss), hang=8)
    if not found.networks:
        printer.line("No network was found. To deploy one: bevel-tui deploy --preset FILE")
    rows = [row for cluster in found.clusters for row in cluster.organizations]
    width = max((len(_organization_name(row)) for row in rows), default=0)
    for cluster in found.clusters:
        printer.line("")
        printer.line(
            (cluster.cluster, "bold"), "  ", _state_span(printer, cluster.state, 0), f"  {_cluster_facts(cluster)}"
        )
        for row in cluster.organizations:
            cells = f"{_share_text(row.pods, 'pods')}  {_share_text(row.releases, 'releases')}"
            line = f"  {cells}  {ledger(row)}".rstrip()
            printer.line(f"  {_organization_name(row):<{width}}  ", _state_span(printer, row.state, 9), line)
    errors = sum(finding.severity == "error" for finding in diagnosis.roots)
    warnings = sum(finding.severity == "warning" for finding in diagnosis.roots)
    printer.line("")
    for summary in list_unchecked(snapshot):
        printer.line(f"Not checked: {summary}.")
    for advisories in filter(None, map(describe_advisories, _parse_networks(snapshot))):
        printer.line(advisories)
    for network_name, corrections in _list_corrections(snapshot).items():
        names = [f"{name} (security)" if is_security else name for name, is_security in corrections.items()]
        printer.line(
            f"Corrections available: {few(names, 4)}. To apply them: bevel-tui deploy {network_name} --corrections"
        )
    if errors or warnings:
        printer.line(
            f"{plural(errors, 'problem')}, {plural(warnings, 'warning')}. Causes and remedies: bevel-tui diagnose"
        )
    else:
        printer.line("No problem found.")


def to_json(found: Overview, diagnosis: Diagnosis, snapshot: Snapshot) -> str:
    """One document: `version`, `state`, `networks`, `clusters` with `organizations`, `ledgers`, `fatal_losses`, `corrections`,
    `advisories`, and the number of `problems`."""
    problems = sum(finding.severity == "error" for finding in diagnosis.roots)
    document = {"version": JSON_VERSION, "state": found.state, **dataclasses.asdict(found), "problems": problems}
    document["ledgers"] = describe_ledgers(list_ledger_lines(snapshot))
    document["fatal_losses"] = [
        {
            "network": network.name,
            "cluster": loss.host.cluster,
            "node": loss.host.name,
            "stops": [service.name for service in loss.services],
        }
        for network in snapshot.networks
        for loss in list_node_losses(snapshot, network)
    ]
    document["corrections"] = [
        {"network": network, "name": name, "security": is_security}
        for network, corrections in _list_corrections(snapshot).items()
        for name, is_security in corrections.items()
    ]
    document["advisories"] = [
        {"network": network.name, "name": name}
        for network in _parse_networks(snapshot)
        for name in list_advisories(network)
    ]
    return json.dumps(document, indent=2)


def list_unchecked(snapshot: Snapshot) -> list[str]:
    """A clause for each network whose refusals could not be decided, with the reason."""
    return [c.summary.rstrip(".") for c in snapshot.checks if (c.id, c.status) == ("ledger-organizations", "skipped")]


def _parse_networks(snapshot: Snapshot) -> list[Network]:
    """The networks whose presets this version can read."""
    return [shape.network for facts in snapshot.networks if (shape := read_shape(facts.document))]


def _list_corrections(snapshot: Snapshot) -> dict[str, dict[str, bool]]:
    """By network: the corrections that its running releases lack, and whether they are for security. Those come first."""
    releases = {(c.cluster, r.namespace, r.name): r for c in snapshot.clusters for r in c.releases if r.revision}
    by_network = {}
    for network in snapshot.networks:
        missing = {
            (not is_security, name)
            for step in network.steps
            if (release := releases.get((step.cluster, step.namespace or "", step.release or "")))
            for name, revision, is_security in step.corrections
            if release.network == network.name and release.revisions.get(name, 0) < revision
        }
        if missing:
            by_network[network.name] = {name: not is_ordinary for is_ordinary, name in sorted(missing)}
    return by_network


def ledger(row: OrganizationRow) -> str:
    """The state of the organization's ledger nodes: ``block 42, 4 peers``."""
    height = f"block {row.height}" if row.height is not None else ""
    peers = plural(row.peers, "peer") if row.peers is not None else ""
    return ", ".join(part for part in (height, peers) if part)


def _organization_name(row: OrganizationRow) -> str:
    return row.place.organization or "gateway"


def _share_text(pair: tuple[int, int], what: str) -> str:
    return f"{f'{pair[0]}/{pair[1]}':>5} {what}" if pair[1] else f"{'-':>5} {what}"


def _state_span(printer: TextStream, state: str, width: int) -> tuple[str, str]:
    return f"{glyph(state, unicode=printer.unicode)} {word(state):<{width}}", style(state)


def _cluster_facts(cluster: ClusterRow) -> str:
    facts = [
        f"context {cluster.context}",
        "simulated" if cluster.simulated else "",
        f"{cluster.nodes[0]} of {plural(cluster.nodes[1], 'node')} ready" if cluster.nodes[1] else "",
        f"Kubernetes {cluster.version}" if cluster.version else "",
        f"gateway {', '.join(cluster.addresses)}" if cluster.addresses else "",
        cluster.note,
    ]
    return ", ".join(filter(None, facts))

"""Presets, Bevel's network.yaml, and plans."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.network.bevel_yaml.read import Imported
    from bevel_tui.network.bevel_yaml.write import Exported
    from bevel_tui.network.model import Network
    from bevel_tui.plan.footprint import Footprint
    from bevel_tui.plan.graph import Plan
    from bevel_tui.platforms.common.network_yaml.bevel_yaml import Options as ImportOptions
    from bevel_tui.records.events import EndpointSummary
    from bevel_tui.records.fields import SecretRef


def load(
    preset: str,
    own: Iterable[str] = (),
    contexts: Iterable[str] = (),
    namespaces: Iterable[str] = (),
    domains: Iterable[str] = (),
) -> Network:
    """Load a preset: the path of a file, or the name of a shipped preset.

    `own`: the organizations of this operator. They are managed and all others are not, whatever the preset says.
    Without them, the preset's `managed` fields apply. `namespaces` selects organizations by their namespaces instead.
    `contexts` (``CLUSTER=CONTEXT``, or ``CONTEXT`` for a single cluster) replace the preset's contexts, and `domains`
    (``auto``, or ``CLUSTER=DOMAIN``) its domains.

    Raises BevelError: preset-missing, preset-syntax, or preset-invalid with all problems in `details`, each with its
    YAML path and line; usage for an unknown organization, cluster or namespace.
    """
    from bevel_tui.network.context_option import use_contexts
    from bevel_tui.network.load import load as read
    from bevel_tui.network.ownership import organizations_in, seen_by

    network = read(preset, domains=domains)
    return use_contexts(seen_by(network, (*own, *organizations_in(network, namespaces))), contexts)


def endpoints(network: Network) -> tuple[EndpointSummary, ...]:
    """The addresses of a network's ledger, without reading its clusters. Pure.

    Indy has IP addresses as hosts. Without a fixed address in the preset, they are only known after a run.
    """
    from bevel_tui.operations.deploy.run.outcome_exit_code import list_endpoints
    from bevel_tui.platforms.common.pod_roles import find_roles

    return list_endpoints(plan(network).steps, {}, find_roles(network))


def import_network_yaml(path: Path, options: ImportOptions | None = None) -> Imported:
    """Read Bevel's network.yaml. Returns the Network and notes for the user; no file is written.

    The network is a new one, so it gets current versions and defaults. Secrets become references. The notes of kind `secret` list the variables to set.

    Raises BevelError: preset-missing, preset-syntax, or network-yaml-refused with the unsupported settings, one per
    line.
    """
    from dataclasses import replace

    from bevel_tui.network.bevel_yaml.new_network import use_current_defaults
    from bevel_tui.network.bevel_yaml.read import read_network_yaml
    from bevel_tui.network.load import read_text
    from bevel_tui.platforms.common.network_yaml.bevel_yaml import Options
    from bevel_tui.records.errors import BevelError

    def read_file(name: str) -> str | None:
        try:
            file = path.parent / Path(name).expanduser()
            return read_text(file) if file.is_file() else None
        except (BevelError, OSError, RuntimeError):
            return None

    options = replace(options or Options(), exists=lambda name: Path(name).expanduser().exists(), read_file=read_file)
    return use_current_defaults(read_network_yaml(read_text(path), source=str(path), options=options))


def export_network_yaml(network: Network) -> Exported:
    """The network.yaml of a Network, and the settings that the format cannot hold, by preset path. Pure."""
    from bevel_tui.network.bevel_yaml.write import write_network_yaml

    return write_network_yaml(network)


def plan(network: Network) -> Plan:
    """The steps that deploy the Network, as a deterministic graph. No file or cluster is read.

    For a running network, the clusters hold more facts (permanent results). A deployment reads them.

    Raises BevelError(preset-invalid) if a rule refuses the Network.
    """
    from bevel_tui.plan.build import build

    return build(network)


def footprint(made: Plan) -> Mapping[str, Footprint]:
    """The resources that a plan needs in each cluster: pods, volumes, storage. No request is sent."""
    from bevel_tui.plan.footprint import footprint as count

    return count(made)


def secret_problem(reference: SecretRef) -> str | None:
    """The reason why a secret reference cannot be resolved now, as a sentence; None if it can. It never contains the
    value."""
    from bevel_tui.clusters.secret_references import find_problem

    return find_problem(reference.env, reference.file)


async def missing_charts(network: Network) -> tuple[str, ...]:
    """Charts of the plan that the Network's chart sources do not have, one sentence each.

    Sources that the preset does not name (the default sources, placeholders) are not checked.
    """
    from bevel_tui.clusters.helm.chart_sources import ChartLocator
    from bevel_tui.records.errors import BevelError
    from bevel_tui.records.steps import ReleaseStep

    locator = ChartLocator()
    sources = {"ledger": network.charts.ledger, "gateways": network.charts.gateways}
    releases = [step for step in plan(network).steps if isinstance(step, ReleaseStep)]
    sentences: list[str] = []
    for name, version, origin in sorted({(s.chart, s.chart_version, s.origin) for s in releases}):
        source = sources.get(origin)
        if source is None:
            continue
        try:
            await locator.find(name, version, source)
        except BevelError as error:
            sentences.append(" ".join((error.message, *error.details)))
    return tuple(sentences)

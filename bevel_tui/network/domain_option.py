"""The ``--domain`` option, which sets the domains of a preset's clusters from the command line."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView
from bevel_tui.text.address_names import is_example


def set_domains(document: Any, domains: Iterable[str]) -> Any:
    """Apply ``--domain`` values to the data of a preset.

    ``CLUSTER=DOMAIN`` sets one cluster's domain. A bare ``DOMAIN`` applies to the clusters that have no domain, or only
    an example domain such as east.example.com. Networks that do not need domains are returned unchanged.

    Raises BevelError(USAGE) if a cluster is unknown or is given two domains.
    """
    domains = tuple(domains)
    if not domains or not _has_clusters(document) or not _needs_domains(document):
        return document
    names = [str(cluster.get("name")) for cluster in document["clusters"]]
    chosen_domains, default_domain = _parse_options(domains, names)
    clusters = tuple(_set_domain(cluster, chosen_domains, default_domain) for cluster in document["clusters"])
    return {**document, "clusters": clusters}


def _parse_options(domains: Iterable[str], names: list[str]) -> tuple[dict[str, str], str | None]:
    """Return the domains given for specific clusters, and the default domain for all other clusters."""
    chosen_domains: dict[str, str] = {}
    default_domain: str | None = None
    for option in domains:
        cluster, separator, domain = option.partition("=")
        if not separator:
            if default_domain is not None or (option != "auto" and len(names) > 1):
                raise _usage_error(f"--domain {option} does not match a cluster in the preset.", names)
            default_domain = option
        elif cluster not in names:
            raise _usage_error(f"--domain {option}: unknown cluster {cluster}.", names)
        elif cluster in chosen_domains:
            raise _usage_error(f"--domain {option}: cluster {cluster} is specified twice.", names)
        elif not domain:
            raise _usage_error(f"--domain {option}: the domain for {cluster} is empty.", names)
        else:
            chosen_domains[cluster] = domain
    return chosen_domains, default_domain


def _set_domain(cluster: Mapping[str, object], chosen: Mapping[str, str], default: str | None) -> Mapping[str, object]:
    domain = chosen.get(str(cluster.get("name")))
    if domain is None and (cluster.get("domain") is None or is_example(str(cluster["domain"]))):
        domain = default
    return cluster if domain is None else {**cluster, "domain": domain}


def _has_clusters(document: object) -> bool:
    clusters = document.get("clusters") if isinstance(document, Mapping) else None
    return isinstance(clusters, list | tuple) and all(isinstance(cluster, Mapping) for cluster in clusters)


def _needs_domains(document: Mapping[str, object]) -> bool:
    """Return whether the network's hostnames are based on the domains of its clusters."""
    preset = JsonView(document)
    record = PLATFORMS.get(preset.text("platform", "type"))
    return preset.text("gateway", "type") != "none" and not (record and record.nodes_by_address)


def _usage_error(message: str, names: list[str]) -> BevelError:
    return BevelError(
        Code.USAGE, message, remedy=f"Use --domain auto, or --domain CLUSTER=DOMAIN; clusters: {', '.join(names)}."
    )

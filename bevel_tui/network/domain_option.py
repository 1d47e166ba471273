"""The option ``--domain``: domains of a preset's clusters, given on the command line."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView
from bevel_tui.records.text.address_names import is_example


def set_domains(document: Any, domains: Iterable[str]) -> Any:
    """Return the data of a preset with these domains: ``CLUSTER=DOMAIN``, or ``DOMAIN`` for all without one of their own.

    A domain for examples, such as east.example.com, does not count as one. Networks whose clusters need no domain stay as
    they are. Raises BevelError(USAGE) for a cluster that the preset does not have, and for two domains for one cluster.
    """
    domains = tuple(domains)
    if not domains or not _has_clusters(document) or not _needs_domains(document):
        return document
    names = [str(cluster.get("name")) for cluster in document["clusters"]]
    chosen_domains, default_domain = _parse_options(domains, names)
    clusters = tuple(_set_domain(cluster, chosen_domains, default_domain) for cluster in document["clusters"])
    return {**document, "clusters": clusters}


def _parse_options(domains: Iterable[str], names: list[str]) -> tuple[dict[str, str], str | None]:
    """Return the domains of single clusters, and the one for all others."""
    chosen_domains: dict[str, str] = {}
    default_domain: str | None = None
    for option in domains:
        cluster, separator, domain = option.partition("=")
        if not separator:
            if default_domain is not None or (option != "auto" and len(names) > 1):
                raise _usage_error(f"--domain {option} does not match a cluster in the preset.", names)
            default_domain = option
        elif cluster not in names:
            raise _usage_error(f"--domain {option}: cluster {cluster} is unknown.", names)
        elif cluster in chosen_domains:
            raise _usage_error(f"--domain {option}: cluster {cluster} is named twice.", names)
        elif not domain:
            raise _usage_error(f"--domain {option}: cluster {cluster} has no domain.", names)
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
    """Whether the host names of a network end in domains of its clusters."""
    preset = JsonView(document)
    record = PLATFORMS.get(preset.text("platform", "type"))
    return preset.text("gateway", "type") != "none" and not (record and record.nodes_by_address)


def _usage_error(message: str, names: list[str]) -> BevelError:
    return BevelError(
        Code.USAGE, message, remedy=f"Use --domain auto, or --domain CLUSTER=DOMAIN; clusters: {', '.join(names)}."
    )

"""The option ``--domain``: domains of a preset's clusters, given on the command line."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.errors import BevelError, Code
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
    chosen_domains: dict[str, str] = {}
    default_domain: str | None = None
    for option in domains:
        cluster, separator, domain = option.partition("=")
        if not separator:
            if default_domain is not None or (option != "auto" and len(names) > 1):
                raise _usage_error(f"--domain {option} does not match a cluster in the preset.", names)
            default_domain = option
        elif cluster not in names or cluster in chosen_domains or not domain:
            problem = "twice" if cluster in chosen_domains else "without a domain" if cluster in names else "unknown"
            raise _usage_error(f"--domain {option}: cluster {cluster} is {problem}.", names)
        else:
            chosen_domains[cluster] = domain
    clusters = tuple(_set_domain(cluster, chosen_domains, default_domain) for cluster in document["clusters"])
    return {**document, "clusters": clusters}


def _set_domain(cluster: Mapping[str, Any], chosen: Mapping[str, str], default: str | None) -> Mapping[str, Any]:
    domain = chosen.get(str(cluster.get("name")))
    if domain is None and (cluster.get("domain") is None or is_example(str(cluster["domain"]))):
        domain = default
    return cluster if domain is None else {**cluster, "domain": domain}


def _has_clusters(document: Any) -> bool:
    clusters = document.get("clusters") if isinstance(document, Mapping) else None
    return isinstance(clusters, list | tuple) and all(isinstance(cluster, Mapping) for cluster in clusters)


def _needs_domains(document: Mapping[str, Any]) -> bool:
    """Whether the host names of a network end in domains of its clusters."""
    gateway, platform = document.get("gateway"), document.get("platform")
    record = PLATFORMS.get(str(platform.get("type"))) if isinstance(platform, Mapping) else None
    return not (isinstance(gateway, Mapping) and gateway.get("type") == "none") and not (
        record is not None and record.nodes_by_address
    )


def _usage_error(message: str, names: list[str]) -> BevelError:
    return BevelError(
        Code.USAGE, message, remedy=f"Use --domain auto, or --domain CLUSTER=DOMAIN; clusters: {', '.join(names)}."
    )

"""The remedies for a cluster's DNS that responds without the right address. The checks and the diagnosis share them."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.text.enumerations import join_names


def advise_on_upstream(cluster: str, servers: Sequence[str] = ()) -> str:
    """Return the remedy for queries that reach a cluster's DNS, but are not answered beyond it."""
    upstream = join_names(servers, most=3) or "the upstream name servers"
    return (
        f"Let outbound traffic from the pods in {cluster} reach {upstream} on port 53 (UDP and TCP): check the firewalls, "
        "and the routes and outbound NAT of the Kubernetes nodes. If it gets through, check that the upstream server is "
        "running, and that CoreDNS forwards to the right one. Restarting CoreDNS or the ledger nodes does not help."
    )


def advise_on_wrong_address(cluster: str, address: str) -> str:
    """Return the remedy for pods that get another address for a name than this machine does."""
    return (
        f"Remove the entry for {address} from the name resolution in {cluster}: the CoreDNS Corefile (hosts, template, "
        "rewrite, forward), a private zone, or the pods' hostAliases. Then restart any node that keeps using it. "
        f"If {address} is meant to lead to the gateway, check that it still does."
    )


def select_added_domains(search_list: Sequence[str]) -> list[str]:
    """Return the search domains of a pod without those of its cluster, such as ``svc.cluster.local``."""
    cluster_domain = next((one.removeprefix("svc.") for one in search_list if one.startswith("svc.")), "cluster.local")
    return [domain.rstrip(".") for domain in search_list if not f".{domain}".endswith(f".{cluster_domain}")]


def is_shadowing(search_domain: str, domain: str) -> bool:
    """Return whether a wildcard record for `domain` or a parent could answer the names that get `search_domain`."""
    return f".{search_domain}".endswith(f".{domain}") or domain.endswith(f".{search_domain}")


def advise_on_search_domain(cluster: str) -> str:
    """Return the remedy for a search domain whose wildcard record answers for other names."""
    return (
        "Pods append a search domain to a name before they try the name itself, so a wildcard record there answers "
        f"first. Remove the domain from the resolv.conf of the kubelets in {cluster}. Then recreate the nodes' pods."
    )

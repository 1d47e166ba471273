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

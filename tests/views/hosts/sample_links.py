"""Results of the link test that runs before the ledger exists."""

from bevel_tui.records.checks import CheckResult

FIREWALL_RULES = (
    "Allow these connections from the nodes:\n203.0.113.10 TCP 80, 15010-15012\n203.0.113.20 TCP 80, 15010-15012"
)


def early_link(origin, target, status):
    is_blocked = status == "failed"
    failure = f"pods in {origin} cannot reach {target}: no response at 203.0.113.10, ports 80, 15010-15012"
    return CheckResult(
        id="cluster-link",
        category="clusters",
        cluster=target,
        vantage=origin,
        target=f"{origin} -> {target}",
        status=status,
        summary=failure if is_blocked else f"{origin} tested the gateway in {target}",
        remedy=FIREWALL_RULES if is_blocked else None,
        facts={"reason": "no response"} if is_blocked else {},
    )


def early_links(clusters, blocked=()):
    ends = [(origin, target) for origin in ("here", *clusters) for target in clusters]
    return [early_link(*link, "failed" if link in blocked else "ok") for link in ends]

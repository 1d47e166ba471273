"""Tell a ledger's channels apart, because the whole ledger counts as down as soon as one of them is."""

from __future__ import annotations

from bevel_tui.diagnosis.health.model import Health


def list_spared_channels(health: Health) -> frozenset[str]:
    """Return the channels whose services all work, if an outage is limited to other channels."""
    stopped = {count.service.channel for count in health.quorums if count.answer == "no"}
    if health.answer == "no" and not stopped:  # the nodes work, but clients cannot reach all that they need
        unreachable = {link.state.node for link in health.broken_links}
        services = (count.service for count in health.quorums)
        stopped = {service.channel for service in services if unreachable.intersection(service.quorum.list_nodes())}
    unconfirmed = stopped | {count.service.channel for count in health.quorums if count.answer != "yes"}
    if not stopped or "" in unconfirmed:  # a service without a channel serves all of them
        return frozenset()
    return frozenset(count.service.channel for count in health.quorums) - unconfirmed - {""}


def is_channel_working(health: Health, channel: str) -> bool:
    """Return whether a channel is known to accept transactions. A degraded ledger may be electing a leader."""
    return (health.answer == "yes" and not health.reason) or channel in list_spared_channels(health)

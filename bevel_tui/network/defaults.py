"""What a preset omits: a new network gets today's best, and a running network keeps what it has.

The models' own defaults never change, because stored records omit values that equal them. Instead, the planners get a
*resolved* Network, in which `defaults` and the settings of `Platform.new_settings` are stated. Records store that form.
"""

from __future__ import annotations

from collections.abc import Container

from bevel_tui.network.model import Network
from bevel_tui.platforms.common.service_names import keep_full_names
from bevel_tui.platforms.registry import platform
from bevel_tui.records.network import BEVEL_DEFAULTS, CURRENT_DEFAULTS


def resolve_defaults(network: Network, running: Network | None = None, founding: Network | None = None) -> Network:
    """Return the network with what it omits: as in `running`, the resolved Network of its last deployment, or as for a new one.

    `founding` is the resolved Network that created the ledger. A resolved network keeps its values.
    """
    if running is not None and running.platform.type != network.platform.type:
        running = founding = None  # another ledger, which `change_rules` refuses
    network = _choose_shipped_settings(network, running)
    defaults = network.defaults or _choose_defaults(network, running)
    settings = _choose_omitted_settings(network, running, is_current=defaults == CURRENT_DEFAULTS)
    resolved = network.model_copy(
        update={"defaults": defaults, "platform": network.platform.model_copy(update=settings)}
    )
    if running is not None and network.pods.size is None:
        resolved = with_small_size(resolved, {one.name for one in running.clusters if one.pods.size == "small"})
    return resolved if founding is None else resolved.founded_with(founding.defaults or BEVEL_DEFAULTS)


def _choose_defaults(network: Network, running: Network | None) -> int:
    if running is not None:
        return running.defaults or BEVEL_DEFAULTS
    is_adopted = any(organization.state == "existing" for organization in network.organizations)
    return BEVEL_DEFAULTS if is_adopted else platform(network.platform.type).new_defaults(network)


def _choose_omitted_settings(network: Network, running: Network | None, *, is_current: bool) -> dict[str, object]:
    record = platform(network.platform.type)
    new_settings = record.new_settings(network)
    settings = {name: getattr((running or network).platform, name) for name in (*new_settings, *record.kept_settings)}
    if running is None and is_current:
        settings |= {name: value for name, value in new_settings.items() if name not in record.kept_settings}
    return {name: value for name, value in settings.items() if name not in network.platform.model_fields_set}


def _choose_shipped_settings(network: Network, running: Network | None) -> Network:
    """A shipped preset gives a running network the settings that it has gained only if that has them already."""
    earlier = network.earlier_settings
    if earlier is None:
        return network
    kept = {
        name: value
        for name, value in earlier
        if running is not None and getattr(network.platform, name) not in (value, getattr(running.platform, name))
    }
    if running is not None:
        kept |= {name: getattr(running.platform, name) for name in platform(network.platform.type).kept_settings}
    return network.model_copy(update={"platform": network.platform.model_copy(update=kept)}).with_earlier_settings(None)


def with_small_size(network: Network, names: Container[str]) -> Network:
    """Return the network with the size ``small`` in those of these clusters that state no size."""
    clusters = tuple(
        cluster.model_copy(update={"pods": cluster.pods.model_copy(update={"size": "small"})})
        if cluster.name in names and cluster.pods.size is None
        else cluster
        for cluster in network.clusters
    )
    return network.model_copy(update={"clusters": clusters})


def is_resolved(network: Network) -> bool:
    """Whether the network states everything that would otherwise depend on its past."""
    omitted = platform(network.platform.type).new_settings(network).keys() - network.platform.model_fields_set
    return network.defaults is not None and not omitted


def assume_running(network: Network) -> Network:
    """Return the network as an earlier version has deployed it, unless it states `defaults` or `service_names`.

    This is the meaning of a record, and the safe one if nobody knows whether the network runs.
    """
    if network.defaults is None and network.earlier_settings is not None:
        network = network.model_copy(update={"platform": network.earlier_settings})
    network = keep_full_names(network)
    return resolve_defaults(network.model_copy(update={"defaults": network.defaults or BEVEL_DEFAULTS}))

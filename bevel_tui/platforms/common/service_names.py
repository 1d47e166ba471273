"""The DNS names that nodes use to reach Services in their own cluster.

Bevel's charts assume the cluster domain ``cluster.local``. A short name omits the domain, so the pod's DNS search list
completes it in any cluster. Ledgers store these names, so a running network keeps its existing form.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Annotated, Literal

from pydantic import Field

from bevel_tui.kubernetes_objects.cluster_dns import DEFAULT_DOMAIN
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.network import Network

#: the field in `platform`, for the ledgers that support short names
SETTING = "service_names"
ServiceNames = Annotated[
    Literal["short", "full"],
    Field(
        description="How nodes address Services in their cluster. `short` names work with any cluster domain, and `full` "
        "names end in `cluster.local`. If omitted, a new network gets `short`, a running one keeps its names, and `export` "
        "uses `full`."
    ),
]


def has_short_names(network: Network) -> bool:
    """Return whether a resolved network uses short names, which work with any cluster domain."""
    return getattr(network.platform, SETTING, None) == "short"


def is_naming_omitted(network: Network) -> bool:
    """Return whether the ledger supports short names and the preset leaves the choice to bevel-tui."""
    return hasattr(network.platform, SETTING) and SETTING not in network.platform.model_fields_set


def keep_full_names(network: Network) -> Network:
    """Return the network set to use full Service names, as Bevel's charts do, unless the preset says otherwise."""
    if not is_naming_omitted(network):
        return network
    return network.model_copy(update={"platform": network.platform.model_copy(update={SETTING: "full"})})


def choose_service_suffix(network: Network) -> str:
    """Return the suffix that follows ``SERVICE.NAMESPACE.`` in the network's hostnames."""
    return "svc" if has_short_names(network) else f"svc.{DEFAULT_DOMAIN}"


def refuse_naming_change(deployed: Network, wanted: Network, reason: str) -> Iterator[Effect]:
    """Yield the effect of switching between short and full names in a ledger that stores them."""
    before = getattr(deployed.platform, SETTING)
    after = getattr(wanted.platform, SETTING)
    if before != after:
        yield Effect(f"platform.{SETTING}", before, after, "found", GENESIS, reason)

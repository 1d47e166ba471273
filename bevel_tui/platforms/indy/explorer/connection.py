"""Provide the genesis files that Indy clients need in order to connect."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.explorer.module_protocols import PublicText
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.records.network import Network
from bevel_tui.records.steps import Endpoint, ObjectRef


def wanted(network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
    """Return the locations of the genesis ConfigMaps in the founder's namespace."""
    first = founder(network)
    namespace = namespace_of(network, first)
    return tuple((first.cluster, ObjectRef("v1", "ConfigMap", name, namespace), key) for name, key in GENESIS.items())


def documents(network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]) -> dict[str, object]:
    """Return the genesis files unchanged, keyed by file name."""
    return {key: text for (_, _, key), text in texts.items()}

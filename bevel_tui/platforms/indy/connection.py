"""The pool's genesis, which Indy's clients need."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.module_protocols import PublicText
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.records.network import Network
from bevel_tui.records.steps import Endpoint, ObjectRef


def wanted(network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
    """The genesis ConfigMaps in the founder's namespace."""
    first = founder(network)
    namespace = namespace_of(network, first)
    return tuple((first.cluster, ObjectRef("v1", "ConfigMap", name, namespace), key) for name, key in GENESIS.items())


def documents(network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]) -> dict[str, object]:
    """The unchanged genesis files."""
    return {key: text for (_, _, key), text in texts.items()}

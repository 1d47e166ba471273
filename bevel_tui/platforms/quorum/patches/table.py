"""The conditions under which each patch is applied to a GoQuorum release."""

from __future__ import annotations

from bevel_tui.charts.patches import Row
from bevel_tui.platforms.ethereum import patch_names, rpc_interfaces
from bevel_tui.platforms.ethereum.expected import expected_tessera_objects
from bevel_tui.platforms.ethereum.expected.expected_objects import CONCURRENT_PEER_UPDATES
from bevel_tui.platforms.ethereum.patches.table import (
    CLOSED,
    EXPOSED,
    FOUNDER,
    HOLDS_TLS,
    INTERNAL,
    PLACEMENT,
    SHARED_ROWS,
    TESSERA,
    WITHOUT_VAULT,
)
from bevel_tui.platforms.quorum.expected_objects import (
    DATA_VOLUME,
    GENESIS_FUNCTION,
    PRESERVE_GENESIS,
    PTM_URL,
    WS_UPGRADE,
)

GENESIS_ROWS: tuple[Row, ...] = ((GENESIS_FUNCTION, FOUNDER, WITHOUT_VAULT), (PRESERVE_GENESIS, FOUNDER), PLACEMENT)
NODE_ROWS: tuple[Row, ...] = (
    (patch_names.DROP_WS_MAPPING, INTERNAL),
    (WS_UPGRADE, EXPOSED),
    (DATA_VOLUME,),
    (patch_names.STOP_SIGNAL,),
    (CONCURRENT_PEER_UPDATES,),
    (PTM_URL, TESSERA),
    (expected_tessera_objects.TESSERA_SCRIPT, TESSERA, WITHOUT_VAULT),
    (expected_tessera_objects.TESSERA_TABLES, TESSERA),
    (expected_tessera_objects.TESSERA_MODE, TESSERA),
    (expected_tessera_objects.TLS_HOST, HOLDS_TLS),
    (patch_names.CERTIFICATE_NAMES, HOLDS_TLS),
    *SHARED_ROWS,
    (rpc_interfaces.LOCKED_ACCOUNT, CLOSED),
)

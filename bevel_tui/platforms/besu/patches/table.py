"""The conditions under which each patch is applied to a Besu release.

`versions.list_patches` selects the version-specific ones.
"""

from __future__ import annotations

from bevel_tui.charts.patches import Row
from bevel_tui.platforms.besu import allowlist, containers, genesis, versions
from bevel_tui.platforms.ethereum import patch_names
from bevel_tui.platforms.ethereum.expected.expected_objects import CONCURRENT_PEER_UPDATES
from bevel_tui.platforms.ethereum.patches.table import FOUNDER, HOLDS_TLS, INTERNAL, PLACEMENT, SHARED_ROWS

ALLOWLIST = "allowlist"
CURRENT_DEFAULTS = "current defaults"
ADDITIONS = "additions to the genesis"
CHANGED_RULES = "changed rules"
CHANGED_GAS_LIMIT = "changed gas limit"
SEQUENCED = "sequenced pool"
SHORT_NAMES = "short names"
_FOR_VERSIONS = (versions.CURRENT_OPTIONS, versions.NO_PRIVACY_APIS, versions.FOREST, versions.LEGACY_ENCODING)

GENESIS_ROWS: tuple[Row, ...] = (
    PLACEMENT,
    (genesis.GENESIS_ADDITIONS, FOUNDER, ADDITIONS),
    (containers.OWN_KEY_TOOL, FOUNDER, CURRENT_DEFAULTS),
)
NODE_ROWS: tuple[Row, ...] = (
    (patch_names.DROP_WS_MAPPING, INTERNAL),
    (patch_names.STOP_SIGNAL,),
    (CONCURRENT_PEER_UPDATES,),
    (patch_names.CERTIFICATE_NAMES, HOLDS_TLS),
    (patch_names.KEYS_ONCE,),
    (patch_names.PEER_RETRY,),
    *SHARED_ROWS,
    *((name, name) for name in _FOR_VERSIONS),
    (allowlist.PEER_FILTER, ALLOWLIST),
    (containers.OWN_KEY_TOOL, CURRENT_DEFAULTS),
    (containers.UNREADY_ADDRESSES, CURRENT_DEFAULTS),
    (patch_names.CHAIN_RULES, CHANGED_RULES),
    (patch_names.GAS_TARGET, CHANGED_GAS_LIMIT),
    (patch_names.SHORT_ENODE, INTERNAL, SHORT_NAMES),
    (patch_names.SEQUENCED_POOL, SEQUENCED),
)

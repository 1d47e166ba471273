"""Find the validators that a chain has had since its genesis, for records without a history of the validators.

Removing a validator deletes its key, and adding it again generates another. So a validator whose key is still the one
in the genesis has never been removed. This module does no I/O.
"""

from __future__ import annotations

import base64
import json
from collections.abc import Callable

from bevel_tui.platforms.common.certificates.key_origins import is_supplied
from bevel_tui.platforms.common.membership import list_nodes
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.ethereum.history import ValidatorSet
from bevel_tui.platforms.ethereum.members import derive_address
from bevel_tui.records.network import Network
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef


def find_original_validators(
    founding: Network, wanted: Network, read: Callable[[str, ObjectRef], Object | None]
) -> ValidatorSet:
    """Return those that this operator's namespaces prove. A key in Vault, or one of the user's, can outlive its node."""
    if wanted.vault is not None:
        return frozenset()
    own = {one.name: one for one in wanted.organizations if one.managed and one.state == "new"}
    originals = set()
    for name, release in list_nodes(founding, "validator"):
        if name not in own:
            continue
        cluster = own[name].cluster
        namespace = namespace_of(wanted, own[name])
        secret = ObjectRef("v1", "Secret", f"{full_name('besu-node', release)}-keys", namespace)
        genesis = ObjectRef("v1", "ConfigMap", "besu-genesis", namespace)
        if _is_in_genesis(KubeObject(read(cluster, secret)), KubeObject(read(cluster, genesis))):
            originals.add((name, release))
    return frozenset(originals)


def _is_in_genesis(secret: KubeObject, genesis: KubeObject) -> bool:
    try:
        public_key = base64.b64decode(secret.data["nodekey.pub"]).decode().strip().removeprefix("0x")
        address = derive_address(bytes.fromhex(public_key)).removeprefix("0x")
        extra_data = json.loads(genesis.data["genesis.json"])["extraData"].lower()
    except (ValueError, LookupError, TypeError, AttributeError):
        return False
    return address in extra_data and not is_supplied(secret)

"""The Python API: load a Network, then plan, deploy, check or destroy it.

The CLI and the TUI use only these functions. Modules are imported lazily: loading a preset imports pydantic, and only
functions that access a cluster import the Kubernetes client.

    network = load("presets/besu-two-clusters.yaml")
    async with contextlib.aclosing(deploy(network)) as events:  # leaving early ends the run cleanly
        async for event in events:
            print(event.type)
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Any

from bevel_tui.api.adoption import adopt, running_networks
from bevel_tui.api.backup import (
    check_volumes,
    publish_volumes,
    restore_backup,
    restore_volumes,
    save_network_volumes,
    save_volumes,
    seal_backup,
    take_backup,
    unseal_backup,
    write_backup,
)
from bevel_tui.api.contexts import contexts, doctor, log_in, look, terminal_taken
from bevel_tui.api.contracts import add_contract, deploy_contract, invoke_contract, list_contracts, query_contract
from bevel_tui.api.diagnosis import (
    act,
    actions,
    bundle,
    certificates,
    diagnose,
    expiry,
    load_snapshot,
    save_snapshot,
    snapshot,
    timeline,
    watch,
)
from bevel_tui.api.documents import (
    endpoints,
    export_network_yaml,
    footprint,
    import_network_yaml,
    load,
    missing_charts,
    plan,
    secret_problem,
)
from bevel_tui.api.handoff import create_signing_keys, hand_over, open_bundle, take_over
from bevel_tui.api.history import prepare_rollback, read_history
from bevel_tui.api.inventory import read_deployed
from bevel_tui.api.ledger import follow_ledger, open_ledger_entry
from bevel_tui.api.previews import (
    changes,
    dns_forms,
    dns_recipe,
    domains,
    list_charts,
    list_images,
    missing_roles,
    preview,
    private_charts,
    published,
)
from bevel_tui.api.renewal import due_renewals, renew
from bevel_tui.api.runs import check, deploy, destroy, prepare

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.public_material import Place
    from bevel_tui.clusters.stop_pause_retry import Cancellation
    from bevel_tui.platforms.common.interop.network_yaml import Options
    from bevel_tui.records.contracts import ContractCall, ContractSource
    from bevel_tui.records.fields import SecretRef

#: Argument types, which are imported lazily because most callers don't need them.
_TYPES = {
    "Cancellation": "bevel_tui.clusters.stop_pause_retry",
    "ContractCall": "bevel_tui.records.contracts",
    "ContractSource": "bevel_tui.records.contracts",
    "Options": "bevel_tui.platforms.common.interop.network_yaml",
    "Place": "bevel_tui.clusters.public_material",
    "RunOptions": "bevel_tui.clusters.options",
    "SecretRef": "bevel_tui.records.fields",
}

__all__ = [
    "Cancellation",
    "ContractCall",
    "ContractSource",
    "Options",
    "Place",
    "RunOptions",
    "SecretRef",
    "act",
    "actions",
    "add_contract",
    "adopt",
    "bundle",
    "certificates",
    "changes",
    "check",
    "check_volumes",
    "contexts",
    "create_signing_keys",
    "deploy",
    "deploy_contract",
    "destroy",
    "diagnose",
    "dns_forms",
    "dns_recipe",
    "doctor",
    "domains",
    "due_renewals",
    "endpoints",
    "expiry",
    "export_network_yaml",
    "follow_ledger",
    "footprint",
    "hand_over",
    "import_network_yaml",
    "invoke_contract",
    "list_charts",
    "list_contracts",
    "list_images",
    "load",
    "load_snapshot",
    "log_in",
    "look",
    "missing_charts",
    "missing_roles",
    "open_bundle",
    "open_ledger_entry",
    "plan",
    "prepare",
    "prepare_rollback",
    "preview",
    "private_charts",
    "publish_volumes",
    "published",
    "query_contract",
    "read_deployed",
    "read_history",
    "renew",
    "restore_backup",
    "restore_volumes",
    "running_networks",
    "save_network_volumes",
    "save_snapshot",
    "save_volumes",
    "seal_backup",
    "secret_problem",
    "snapshot",
    "take_backup",
    "take_over",
    "terminal_taken",
    "timeline",
    "unseal_backup",
    "watch",
    "write_backup",
]


def __getattr__(name: str) -> Any:
    """Import a type listed in `_TYPES` on first use."""
    if name not in _TYPES:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    return getattr(import_module(_TYPES[name]), name)

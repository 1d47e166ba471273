"""Simulates version-specific Besu startup errors: removed options and features, port conflicts and incompatible data.

The versions are deliberately not read from `versions.toml`, so that the sandbox can catch mistakes in that file.

[besu: BesuCommand.java, RpcApis.java, VersionMetadata.java and RocksDBKeyValueStorageFactory.java of each release]
"""

from __future__ import annotations

import json
import tomllib
from typing import Any

from bevel_tui.platforms.common.versions.image_tags import read_name_and_tag
from bevel_tui.platforms.common.versions.supported_node_versions import Version, format_version, parse_version
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.pod_requirements import identify_data

#: Maps each option to the version that removed it.
_REMOVED_OPTIONS = {
    "privacy-onchain-groups-enabled": (24, 1, 1),
    "Xnat-kube-service-name": (25, 3, 0),
    "privacy-url": (25, 6, 0),
    "permissions-nodes-contract-enabled": (25, 6, 0),
    "permissions-accounts-contract-enabled": (25, 6, 0),
    "miner-enabled": (25, 12, 0),
}
_PRIVACY_APIS_REMOVED_IN = (25, 7, 0)
_CLIQUE_REMOVED_IN = (26, 4, 0)
_PROFILES_SINCE = (24, 2, 0)
_BONSAI_DEFAULT_SINCE = (24, 3, 0)
_VERSION_CHECK_SINCE = (24, 3, 0)
_NEW_METADATA_SINCE = (24, 5, 1)
_NEW_CODE_FORMAT_SINCE = (26, 10, 0)


class BesuDatabases(dict[str, tuple[str, Version]]):
    """Maps the UID of a volume claim to its data storage format and the Besu version that last opened it."""


def find_refusal(context: PodContext) -> str | None:
    """Return the startup error of the Besu version in the container's image, or None if it would start.

    The configuration must be valid TOML.
    """
    version = parse_version(read_name_and_tag(context.pod["spec"]["containers"][0]["image"])[1])
    if version is None:
        return None
    options = tomllib.loads(context.text("/etc/besu/config.toml"))
    for option in (option for option, removed in _REMOVED_OPTIONS.items() if version >= removed):
        if option in options:
            return f"Unknown option in TOML configuration file: {option}"
        if f"--{option}=" in context.args:
            return f"Unknown option: '--{option}'"
    if version >= _PRIVACY_APIS_REMOVED_IN:
        for option in ("rpc-http-api", "rpc-ws-api"):
            removed_apis = sorted({"EEA", "PRIV"} & set(options.get(option, ())))
            if removed_apis:
                return f"Invalid value for option '--{option}': invalid entries found [{', '.join(removed_apis)}]"
    if version >= _CLIQUE_REMOVED_IN and "clique" in json.loads(context.text("/etc/genesis/genesis.json")).get(
        "config", {}
    ):
        return "Clique Block Production (mining) is no longer supported."
    variables = [variable for container in context.pod["spec"]["containers"] for variable in container.get("env") or ()]
    if {"name": "PORT", "value": str(options.get("p2p-port"))} in variables:
        return f"Port(s) '[{options['p2p-port']}]' already in use. Check for other processes using the port(s)."
    if version >= _PROFILES_SINCE and context.env.get("BESU_PROFILE", "").upper() in ("PRIVATE", "ENTERPRISE"):
        options = {"tx-pool": "SEQUENCED", "data-storage-format": "FOREST", **options}
    return _check_pool(context, options) or _open_database(context, version, options)


def _check_pool(context: PodContext, options: dict[str, Any]) -> str | None:
    pool = context.env.get("BESU_TX_POOL", options.get("tx-pool", "LAYERED")).upper()
    has_layered_option = "tx-pool-layer-max-capacity" in options or "BESU_TX_POOL_ENABLE_BALANCE_CHECK=" in context.args
    if pool != "LAYERED" and has_layered_option:
        return "Could not use layered transaction pool options with legacy or sequenced implementation"
    return None


def _open_database(context: PodContext, version: Version, options: dict[str, Any]) -> str | None:
    claim = context.site.view.get("PersistentVolumeClaim", context.namespace, f"data-{context.pod['metadata']['name']}")
    claim_id = identify_data(claim or context.pod)
    databases = context.world.ledger(BesuDatabases)
    configured = options.get("data-storage-format", "BONSAI" if version >= _BONSAI_DEFAULT_SINCE else "FOREST")
    configured = context.env.get("BESU_DATA_STORAGE_FORMAT", configured).upper()
    stored, newest = databases.get(claim_id, (configured, version))
    if stored == "FOREST" and "BESU_DATA_STORAGE_FORMAT=FOREST" in context.args:
        configured = stored
    if configured == "BONSAI" and "privacy-url" in options:
        return "Bonsai cannot be enabled with privacy."
    is_protected = context.env.get("BESU_VERSION_COMPATIBILITY_PROTECTION", "true").lower() != "false"
    if is_protected and _VERSION_CHECK_SINCE <= version < newest:
        return (
            f"Besu version {format_version(version)} is lower than version {format_version(newest)} that last started."
        )
    if stored == "BONSAI" and version < _NEW_CODE_FORMAT_SINCE <= newest:
        return "Database unsafe downgrade detect: DB at /data/besu is BONSAI with version 4 but version 3 is expected."
    if version < _NEW_METADATA_SINCE <= newest:
        return "Invalid metadata file /data/besu/DATABASE_METADATA.json"
    if configured != stored:
        return f"Database format mismatch: DB at /data/besu is {stored} but config expects {configured}. Please check your config."
    databases[claim_id] = (stored, version)
    return None

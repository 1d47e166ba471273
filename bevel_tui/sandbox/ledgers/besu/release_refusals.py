"""What a release of Besu refuses when it starts: removed options and features, a port in use, and data in another format.

The versions are not taken from `versions.toml`, so that the sandbox finds a mistake there.
[besu: BesuCommand.java, RpcApis.java and RocksDBKeyValueStorageFactory.java of each release]
"""

from __future__ import annotations

import json
import tomllib
from typing import Any

from bevel_tui.platforms.common.versions.supported_node_versions import Version, parse_version
from bevel_tui.sandbox.workloads.fake_containers import PodContext

#: an option -> the first version without it
_REMOVED_OPTIONS = {
    "privacy-onchain-groups-enabled": (24, 1, 1),
    "Xnat-kube-service-name": (25, 3, 0),
    "privacy-url": (25, 6, 0),
    "miner-enabled": (25, 12, 0),
}
_NO_PRIVACY_APIS = (25, 7, 0)
_NO_CLIQUE = (26, 4, 0)
_BONSAI_DEFAULT = (24, 3, 0)
_NEW_METADATA = (24, 5, 1)


class BesuDatabases(dict[str, tuple[str, Version]]):
    """The UID of a claim -> the format of its data, and the newest version that has opened them."""


def find_refusal(context: PodContext) -> str | None:
    """Besu's message if the version of the container's image does not start. The configuration must be valid TOML."""
    version = parse_version(context.pod["spec"]["containers"][0]["image"].rpartition(":")[2])
    if version is None:
        return None
    options = tomllib.loads(context.text("/etc/besu/config.toml"))
    for option in (option for option, removed in _REMOVED_OPTIONS.items() if version >= removed):
        if option in options:
            return f"Unknown option in TOML configuration file: {option}"
        if f"--{option}=" in context.args:
            return f"Unknown option: '--{option}'"
    for option in ("rpc-http-api", "rpc-ws-api"):
        if version >= _NO_PRIVACY_APIS and (removed_apis := sorted({"EEA", "PRIV"} & set(options.get(option, ())))):
            return f"Invalid value for option '--{option}': invalid entries found [{', '.join(removed_apis)}]"
    if version >= _NO_CLIQUE and "clique" in json.loads(context.text("/etc/genesis/genesis.json")).get("config", {}):
        return "Clique Block Production (mining) is no longer supported."
    variables = [variable for container in context.pod["spec"]["containers"] for variable in container.get("env") or ()]
    if {"name": "PORT", "value": str(options.get("p2p-port"))} in variables:
        return f"Port(s) '[{options['p2p-port']}]' already in use. Check for other processes using the port(s)."
    return _open_database(context, version, options)


def _open_database(context: PodContext, version: Version, options: dict[str, Any]) -> str | None:
    claim = context.site.view.get("PersistentVolumeClaim", context.namespace, f"data-{context.pod['metadata']['name']}")
    claim_id = (claim or context.pod)["metadata"]["uid"]
    databases = context.world.ledger(BesuDatabases)
    configured = options.get("data-storage-format", "BONSAI" if version >= _BONSAI_DEFAULT else "FOREST")
    stored, newest = databases.get(claim_id, (configured, version))
    if stored == "FOREST" and "BESU_DATA_STORAGE_FORMAT=FOREST" in context.args:
        configured = stored
    if configured == "BONSAI" and "privacy-url" in options:
        return "Bonsai cannot be enabled with privacy."
    if version < _NEW_METADATA <= newest:
        return "Invalid metadata file /data/besu/DATABASE_METADATA.json"
    if configured != stored:
        return f"Database format mismatch: DB at /data/besu is {stored} but config expects {configured}. Please check your config."
    databases[claim_id] = (stored, max(version, newest))
    return None

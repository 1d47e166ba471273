"""Corrections to Besu's pods.

New releases get them immediately, and running releases get them on their next upgrade. Add new corrections at the end.

The corrections leave all of a node's keys mounted in the Besu container, because a deleted Secret is recovered from
that mount.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import pairwise

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.platforms.besu import allowlist, versions
from bevel_tui.platforms.besu.peer_limit import raise_peer_limit
from bevel_tui.platforms.common.container_changes import ContainerChange, correct_containers, correct_root
from bevel_tui.platforms.common.versions.version_facts import list_images
from bevel_tui.platforms.ethereum import rpc_interfaces
from bevel_tui.platforms.ethereum.patch_names import (
    DIRECT_PEERS,
    JAVA_BASE64,
    NO_BALANCE_CHECK,
    PEER_NAMES,
    RELAXED_LIVENESS,
    SAVED_POOL,
    SEQUENCED_POOL,
    SETTINGS_CHECKSUM,
    STARTUP_PROBE,
)
from bevel_tui.records.network import Network
from bevel_tui.records.pods import Role
from bevel_tui.records.steps import ReleaseStep

RESTART_FOR_SETTINGS = Correction(
    "besu-restart-for-settings", "A node keeps running with its old settings after its config.toml changes."
)
NEEDED_KEYS = Correction(
    "besu-needed-keys",
    "The peer filter can read the node's account key, or Besu can read the transaction manager's private key.",
    is_security=True,
)
PROXY_PROBE = Correction("rpc-proxy-probe", "A pod is marked ready even if its JSON-RPC proxy is not listening.")
QUICK_FAILOVER = Correction(
    "besu-quick-failover", "A drain or the loss of a gateway pod can stop the ledger for minutes."
)
SLOW_START_PROBES = Correction("besu-patient-probes", "Kubernetes restarts a node that is slow to start or respond.")
PERSISTENT_POOL = Correction("besu-kept-pool", "A node loses its pending transactions when it restarts.")
SAFE_BASE64 = Correction(
    "besu-safe-base64",
    "Java may use a Base64 decoder that is vulnerable to CVE-2026-114938.",
    is_security=True,
)
LATE_DNS = Correction("besu-late-dns", "A node that starts while DNS is unavailable never dials its peers.")
FREE_GAS = Correction("besu-free-gas", "Transactions from accounts without a balance are never included in a block.")

_IS_ALIVE = {"httpGet": {"path": "/liveness", "port": rpc_interfaces.HTTP_PORT}, "timeoutSeconds": 10}
#: Allow half an hour, because a new version may have to migrate the database first.
STARTUP = {**_IS_ALIVE, "periodSeconds": 2, "failureThreshold": 900}
#: A restart takes a validator out of the ledger, so only restart after five minutes without a response. The initial
#: delay is the chart's default.
LIVENESS = {**_IS_ALIVE, "initialDelaySeconds": 180, "periodSeconds": 30, "failureThreshold": 10}

#: How many seconds a terminating pod keeps running. A disruption budget allows the next eviction as soon as the
#: previous node is ready, which is before that node has peers and blocks. The proxy stops earlier, so that the node can
#: forward the transactions it has accepted.
_NODE_DELAY = 15
_PROXY_DELAY = 10


def _mount_one_key(volume: str, folder: str, key: str) -> ContainerChange:
    mount = {"name": volume, "mountPath": f"{folder}/{key}", "subPath": key, "readOnly": True}
    return ContainerChange(removed_mounts=(volume,), added_mounts=(mount,))


def _add_patches(correction: Correction, step: ReleaseStep, *patches: str) -> ReleaseStep:
    return mark_correction(correction, step, replace(step, patches=(*step.patches, *patches)))


def correct_node(network: Network, step: ReleaseStep, role: Role, *, has_tessera: bool) -> ReleaseStep:
    """Apply the corrections to the release of a node that was deployed by bevel-tui."""
    step = _correct_containers(network, step, role, has_tessera=has_tessera)
    # With the previous defaults, a pod has no DNS name until it is ready, and Besu resolves its peers at startup.
    probes = (RELAXED_LIVENESS, STARTUP_PROBE) if network.has_current_defaults else (RELAXED_LIVENESS,)
    step = _add_patches(SLOW_START_PROBES, step, *probes)
    step = _add_patches(PERSISTENT_POOL, step, SAVED_POOL)
    step = _add_patches(SAFE_BASE64, step, JAVA_BASE64)
    step = _add_patches(LATE_DNS, step, PEER_NAMES)
    step = correct_node_js(step)
    # only the layered pool has the balance check and accepts its option
    checks_balance = versions.requires_balance(versions.read_version(network)) and SEQUENCED_POOL not in step.patches
    needed_patches = (NO_BALANCE_CHECK,) if checks_balance else ()
    step = _add_patches(FREE_GAS, step, *needed_patches)
    return raise_peer_limit(network, step, role)


def correct_node_js(step: ReleaseStep) -> ReleaseStep:
    """Update a release to the current Node.js image, recording each image update as a correction."""
    for old, new in pairwise(list_images("node")):
        changes = step.values["global"].get("containerChanges", {})
        names = [name for name, change in changes.items() if change.get("image") == old]
        names += [allowlist.CONTAINER] if allowlist.PEER_FILTER in step.patches else []
        version = new.rpartition(":")[2].partition("-")[0]
        correction = Correction(
            f"node-js-{version}", "The Node.js image is missing security updates.", is_security=True
        )
        step = mark_correction(
            correction, step, correct_containers(step, dict.fromkeys(names, ContainerChange(image=new)))
        )
    return step


def _correct_containers(network: Network, step: ReleaseStep, role: Role, *, has_tessera: bool) -> ReleaseStep:
    besu = f"{step.release}-besu"
    step = _add_patches(RESTART_FOR_SETTINGS, step, SETTINGS_CHECKSUM)
    with_own_keys = {besu: _mount_one_key("tessera-keys", "/tessera", "tm.pub")} if has_tessera else {}
    if allowlist.PEER_FILTER in step.patches:
        with_own_keys[allowlist.CONTAINER] = _mount_one_key("besu-keys", "/keys", "nodekey")
    step = mark_correction(NEEDED_KEYS, step, correct_containers(step, with_own_keys))
    # With the previous defaults, pods have no DNS name until they are ready, and may write wherever root can.
    if not network.has_current_defaults:
        return step
    step = mark_correction(PROXY_PROBE, step, correct_containers(step, _probe_proxy(step)))
    step = correct_root(step, (besu, allowlist.CONTAINER))
    return mark_correction(QUICK_FAILOVER, step, _shorten_failover(network, step, role))


def _shorten_failover(network: Network, step: ReleaseStep, role: Role) -> ReleaseStep:
    """Reduce the downtime caused by losing a gateway pod or draining a Kubernetes node.

    Containers get a delay before they are stopped, except at the small size. That size is meant for trials, where fast
    removal matters more than a smooth drain.
    """
    if network.gateway.type != "none":
        step = replace(step, patches=(*step.patches, DIRECT_PEERS))
    if network.pod_settings(step.cluster, role).size == "small":
        return step
    delays = {
        f"{step.release}-besu": _NODE_DELAY,
        allowlist.CONTAINER: _NODE_DELAY,
        rpc_interfaces.CONTAINER: _PROXY_DELAY,
    }
    return correct_containers(step, {name: ContainerChange(stop_delay=seconds) for name, seconds in delays.items()})


def _probe_proxy(step: ReleaseStep) -> dict[str, ContainerChange]:
    if rpc_interfaces.TOKEN_PROXY in step.patches:
        port = rpc_interfaces.TOKEN_PORT
    elif rpc_interfaces.RPC_PROXY in step.patches:
        port = rpc_interfaces.ADMINISTRATION_PORT
    else:
        return {}
    probe = {"tcpSocket": {"port": port}, "periodSeconds": 2, "timeoutSeconds": 5, "failureThreshold": 15}
    return {rpc_interfaces.CONTAINER: ContainerChange(readiness=probe)}

"""Rules for Vault's health and for the Secret that Bevel's Vault Job requires (VLT-*)."""

from __future__ import annotations

from collections.abc import Iterator
from urllib.parse import urlsplit

from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule
from bevel_tui.records.commands import ShellCommand
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.snapshot import ClusterSnapshot

_STATES = {
    "sealed": ("VLT-SEALED", "Vault {address} is sealed.", "Unseal Vault: vault operator unseal."),
    "uninitialised": ("VLT-INIT", "Vault {address} is not initialized.", "Run vault operator init, then unseal Vault."),
    "unreachable": (
        "VLT-DOWN",
        "Vault {address} is not responding to requests from this machine.",
        "Check Vault's address and port, and the firewall. Pods in every cluster must be able to reach Vault.",
    ),
    "untrusted": (
        "VLT-TLS",
        "Vault {address} presents an untrusted certificate.",
        "Add Vault's CA to the preset (vault.ca).",
    ),
    "strange": ("VLT-DOWN", "The server at {address} is not Vault.", "Check the address (vault.address)."),
}

#: states that could be caused by the connection from this machine
_LOCAL_CONNECTION_STATES = frozenset({"unreachable", "untrusted", "strange"})


def _is_cluster_internal(snapshot: ClusterSnapshot, address: str) -> bool:
    """Return whether the hostname in `address` resolves only inside the cluster.

    This is true of Service names such as `vault`, `vault.NAMESPACE` and `vault.NAMESPACE.svc`, optionally followed by a
    cluster domain [Kubernetes: DNS for Services and Pods].
    """
    try:
        labels = (urlsplit(address).hostname or "").rstrip(".").split(".")
    except ValueError:
        return False
    if len(labels) == 1:
        return labels[0] not in {"", "localhost"} and ":" not in labels[0]
    if len(labels) == 2:
        return snapshot.find("Namespace", None, labels[1]) is not None
    return labels[2] == "svc" or labels[-2:] == ["cluster", "local"]


@cluster_rule
def report_vault_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report each Vault that has a problem.

    A Vault that is unreachable or untrusted from this machine gets only a warning, because pods may use a different
    network path and trust different CAs. Such problems are not reported at all if only pods can resolve the Vault's
    name, because a different server may respond to that name here. In that case, connection problems show up in the
    pods' logs (VLT-NET, VLT-TLS).
    """
    for vault in snapshot.vaults:
        problem = _STATES.get(vault.state)
        if problem is None or (
            vault.state in _LOCAL_CONNECTION_STATES and _is_cluster_internal(snapshot, vault.address)
        ):
            continue
        code, cause, remedy = problem
        yield ClusterItem(snapshot.cluster, "Vault", "", vault.address).report(
            code,
            cause.format(address=vault.address),
            remedy,
            command=ShellCommand("curl", ("-sS", f"{vault.address}/v1/sys/health")),
            evidence=(vault.message,),
            severity="error" if vault.state in {"sealed", "uninitialised"} else "warning",
        )

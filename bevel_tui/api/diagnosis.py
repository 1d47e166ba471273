"""Observe clusters, diagnose problems and run repair actions."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.diagnosis.certificate_list import Expiry
    from bevel_tui.diagnosis.snapshot_changes import Moment
    from bevel_tui.network.model import Network
    from bevel_tui.operations.watch.watch import Watching, WatchScope
    from bevel_tui.records.actions import Action, ActionDone, Subject
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.records.snapshot import Snapshot


def watch(
    networks: Iterable[Network] = (),
    contexts: Iterable[str] = (),
    *,
    kubeconfig: str | None = None,
    probe: float | None = None,
    namespaces: Iterable[str] = (),
) -> Watching:
    """Watch the clusters of networks or contexts. Default: every context that has a network.

    A network in one context adds its other clusters. With `namespaces`, only networks with an organization in one of
    these are included, as its operator sees them, without the namespaces of others.

        async with api.watch(contexts=["east"]) as watching:
            async for snapshot in watching.snapshots():
                diagnosis = api.diagnose(snapshot)

    The first snapshot follows after the clusters were read; unreachable ones delay it by a few seconds at most. Each
    change gives another one. `probe`: seconds between two rounds of reachability checks; None: no checks. The
    clusters are only read. Entering raises BevelError: context-unknown, kubeconfig-unreadable.
    """
    from bevel_tui.operations.watch.watch import Watching

    return Watching(_make_scope(networks, contexts, namespaces, kubeconfig, probe))


def _make_scope(
    networks: Iterable[Network],
    contexts: Iterable[str],
    namespaces: Iterable[str],
    kubeconfig: str | None,
    probe: float | None = None,
) -> WatchScope:
    from bevel_tui.operations.watch.watch import WatchScope

    return WatchScope(
        networks=tuple(networks),
        contexts=tuple(contexts),
        kubeconfig=kubeconfig,
        probe=probe,
        namespaces=frozenset(namespaces),
    )


async def snapshot(
    networks: Iterable[Network] = (),
    contexts: Iterable[str] = (),
    *,
    kubeconfig: str | None = None,
    probe: bool = False,
    namespaces: Iterable[str] = (),
    on_progress: Callable[[Snapshot], None] | None = None,
) -> Snapshot:
    """One complete snapshot, as from `watch`. With `probe`, it includes reachability checks and the answers of the nodes.

    `on_progress` gets incomplete snapshots in the meantime. Raises BevelError: context-unknown, kubeconfig-unreadable, usage if no network is found.
    """
    from bevel_tui.operations.watch.watch import take_snapshot

    return await take_snapshot(_make_scope(networks, contexts, namespaces, kubeconfig), probe=probe, show=on_progress)


def diagnose(snapshot: Snapshot, *, kubeconfig: str | None = None) -> Diagnosis:
    """Diagnose a snapshot: root causes first, each followed by its consequences.

    Pure. It reuses the findings of clusters that are the same object as in the previous snapshot. Commands in
    findings can be pasted; they contain `kubeconfig` if it is not the default one. Secrets in quotations are masked.
    """
    from bevel_tui.diagnosis.diagnose import diagnose as judge

    return judge(snapshot, kubeconfig)


async def certificates(
    networks: Iterable[Network] = (),
    contexts: Iterable[str] = (),
    *,
    kubeconfig: str | None = None,
    namespaces: Iterable[str] = (),
) -> Expiry:
    """The certificates of networks on all clusters, the earliest end first. Arguments as for `snapshot`.

    Without the right to read Secrets, the certificates from the gateways' TLS handshakes are listed, and `missing`
    says so. Raises BevelError: context-unknown, kubeconfig-unreadable, usage if no network is found.
    """
    from bevel_tui.operations.watch.read_certificate_expiry import read_expiry

    return await read_expiry(_make_scope(networks, contexts, namespaces, kubeconfig))


def expiry(snapshot: Snapshot) -> Expiry:
    """The certificates in a snapshot, the earliest end first. Pure."""
    from bevel_tui.diagnosis.certificate_list import expiry as listed

    return listed(snapshot)


def timeline(before: Snapshot, after: Snapshot) -> tuple[Moment, ...]:
    """The changes between two snapshots of one watch: access, releases, states of objects, problems. Pure."""
    from bevel_tui.diagnosis.snapshot_changes import between

    return between(before, after, diagnose(before), diagnose(after))


def load_snapshot(path: Path) -> Snapshot:
    """A snapshot from a file (JSON, gzipped JSON, YAML). Raises BevelError(snapshot-unreadable)."""
    from bevel_tui.records.snapshot_file import load

    return load(path)


def save_snapshot(snapshot: Snapshot, path: Path) -> None:
    """Write a snapshot to a file that only its owner can read; gzipped if the name ends in .gz. Secrets in logs and
    messages are masked. Raises OSError."""
    from bevel_tui.records.snapshot_file import save

    save(snapshot, path)


def actions(snapshot: Snapshot, about: Subject, *, kubeconfig: str | None = None) -> tuple[Action, ...]:
    """The repair actions for a finding or an object, each with the equivalent command.

    The commands can be pasted; they contain `kubeconfig` if it is not the default one.
    """
    from bevel_tui.operations.watch.repair_actions import offer_actions

    return offer_actions(snapshot, about.cluster, about.kind, about.namespace, about.name, kubeconfig)


async def act(action: Action, *, kubeconfig: str | None = None, readonly: bool = False) -> ActionDone:
    """Run a confirmed action on an object: restart-pod, rerun-job, rollback.

    The other kinds have their own functions: `deploy` for retry-release, `Watching.probe` for rerun-checks. Raises
    BevelError: read-only, or an error of the cluster.
    """
    from bevel_tui.operations.watch.perform_repair import perform
    from bevel_tui.records.errors import BevelError, Code

    if readonly:
        raise BevelError(Code.READONLY, "Cannot make changes in read-only mode.")
    return await perform(action, kubeconfig)


def bundle(snapshot: Snapshot, path: Path) -> tuple[str, ...]:
    """Write a support archive (.tar.gz) of a snapshot with masked secrets. Returns the names of its files. Raises
    OSError."""
    from bevel_tui.operations.watch.support_archive import write

    return write(snapshot, diagnose(snapshot), path)

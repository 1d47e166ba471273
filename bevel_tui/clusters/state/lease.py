"""Lock for a network in a cluster: only one run at a time may change it. A run takes the Lease only to make changes.

The Lease lasts 60 s and is renewed every 15 s. The Lease of a run that died expires. If that run was on this machine,
its process is known to have ended, and the next run need not wait.

The times in a Lease come from the clock of its holder, which may differ from that of this machine. A Lease that is
valid by this machine's clock is respected immediately. One that seems expired is first watched for its whole duration
on the monotonic clock, and only taken over if it is not renewed (as in client-go's leader election). Different clocks
thus never lead to two simultaneous runs.
"""

from __future__ import annotations

import asyncio
import contextlib
import functools
import getpass
import os
import secrets
import socket
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping
from datetime import UTC, datetime
from pathlib import Path

from bevel_tui.bug_reports import report_task_failure
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.kube.api_errors import ApiError, suppress_status
from bevel_tui.clusters.state.inventory import ensure_home
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, network_labels, object_name
from bevel_tui.records.objects import JsonField, JsonView, KubeObject, MutableObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.tasks import stop_tasks

DURATION = 60
RENEW = 15.0
#: timeout in seconds for the deletion of the Lease
RELEASE = 10.0
#: seconds between attempts while the cluster does not respond
AWAY = 2.0
#: seconds between two reads of a Lease that seems expired
READ_EVERY = 5.0
#: maximum difference in seconds between clocks that both work with a cluster; with more, tokens and certificates fail
SKEW = 3600.0
#: attempts to take or delete a Lease that changes between the read and the write
_TRIES = 3


def _read_clock() -> float:
    return time.time()  # looked up at each call, so that a virtual clock applies


def build_identity(run: str) -> str:
    """Return the identity of the holder: ``user@host:pid:run:place``. `place` identifies the machine of the process id."""
    try:
        user = getpass.getuser()
    except (KeyError, OSError):
        user = str(os.getuid()) if hasattr(os, "getuid") else "unknown"
    return f"{user}@{socket.gethostname()}:{os.getpid()}:{run}:{_machine_id()}"


@functools.cache
def _machine_id() -> str:
    """Return an id of the machine's start and the PID namespace.

    Containers with equal host names have different processes.
    """
    try:
        boot = Path("/proc/sys/kernel/random/boot_id").read_text(encoding="ascii").strip()
        return f"{boot.partition('-')[0]}-{Path('/proc/self/ns/pid').stat().st_ino}"
    except OSError:
        return "host"  # this system has no such containers, so the host name is sufficient


def is_dead(holder: str) -> bool:
    """Whether the holder is a process of this machine that has ended."""
    user_and_host, _, remaining_fields = holder.partition(":")
    pid, _, remaining_fields = remaining_fields.partition(":")
    place = remaining_fields.partition(":")[2]  # older versions did not write it
    here = user_and_host.endswith(f"@{socket.gethostname()}") and place in ("", _machine_id())
    if not here or not pid.isdigit() or os.name != "posix":
        return False
    try:
        os.kill(int(pid), 0)
    except ProcessLookupError:
        return True
    except OSError:
        return False
    return False


class _LeaseView(KubeObject):
    """A Lease. It is empty, and has no holder, if it does not exist."""

    holder = JsonField(JsonView.text, "spec", "holderIdentity")
    since = JsonField(JsonView.text, "spec", "acquireTime")

    @property
    def is_unheld(self) -> bool:
        """Whether it has no holder that may still run."""
        return not self.holder or is_dead(self.holder)

    @property
    def duration(self) -> float:
        return float(self.spec.number("leaseDurationSeconds") or DURATION)

    def measure_age(self, now: float) -> float:
        """Return the seconds since the last renewal. Negative if the holder's clock is ahead of this one."""
        return now - (self.spec.time("renewTime") or self.spec.time("acquireTime") or 0.0)


def lease_ref(network: str) -> ObjectRef:
    """Return the reference of a network's Lease."""
    return ObjectRef("coordination.k8s.io/v1", "Lease", object_name(network), HOME)


async def delete_dead_lease(client: ClusterClient, network: str, now: Callable[[], float] = _read_clock) -> None:
    """Delete the Lease that an interrupted run left, if there is one. Raises ApiError.

    This function does not wait, so it only deletes a Lease that is expired with any possible clock difference.
    """
    lease = _LeaseView(await client.get(lease_ref(network)))
    if lease and (lease.is_unheld or lease.measure_age(now()) > SKEW):
        await _delete_unchanged(client, network, lease)


async def _delete_unchanged(client: ClusterClient, network: str, lease: _LeaseView) -> bool:
    """Delete a Lease. Return False if it has changed since it was read. A takeover keeps the uid. Raises ApiError."""
    with suppress_status(409):
        await client.delete(lease_ref(network), version=lease.resource_version)
        return True
    return False


async def is_held(client: ClusterClient, network: str) -> bool:
    """Whether a run that may still be alive holds a network's Lease. Raises ApiError."""
    lease = _LeaseView(await client.get(lease_ref(network)))
    return not lease.is_unheld and lease.measure_age(time.time()) <= lease.duration


class Lease:
    """The Lease of a network in one cluster. Call `acquire`, then `release`. It is renewed in between.

    `lost` is called if another run took the Lease, or if the cluster refused the renewal until the Lease expired. An
    unreachable cluster does not count as a loss, because no run can change it meanwhile. `tell` gets the reason for a
    wait.
    """

    def __init__(
        self,
        client: ClusterClient,
        cluster: str,
        network: str,
        run: str,
        *,
        lost: Callable[[str], None],
        tell: Callable[[str], None] = lambda text: None,
        now: Callable[[], float] = _read_clock,
    ) -> None:
        self._tell = tell
        self._client = client
        self._cluster = cluster
        self._network = network
        self._me = build_identity(run)
        self._lost = lost
        self._now = now
        self._ref = lease_ref(network)
        self._held: MutableObject | None = None
        self._renewing: asyncio.Task[None] | None = None

    @property
    def held(self) -> bool:
        """Whether the Lease was taken and, as far as known, is still held by this run."""
        return self._held is not None

    async def acquire(self, turn: Callable[[], Awaitable[bool]] | None = None) -> str | None:
        """Take the Lease. Return the previous holder if it was taken over. Raises BevelError(LEASE_HELD) or ApiError.

        `turn` is called just before the Lease is taken. It may wait, and returns whether the Lease is still needed.
        """
        await ensure_home(self._client)
        last_holder: str | None = None
        for _ in range(_TRIES):
            lease = await self._client.get(self._ref)
            last_holder = await self._find_dead_holder(_LeaseView(lease)) if lease is not None else last_holder
            if turn is not None and not await turn():
                return None
            with suppress_status(404, 409):  # another run changed or deleted the Lease: read it again
                if lease is None:
                    self._held = await self._client.create(self._build_lease())
                else:
                    lease["spec"] = self._build_spec(transitions=int(lease["spec"].get("leaseTransitions") or 0) + 1)
                    self._held = await self._client.replace(lease)
                self._renewing = asyncio.create_task(self._renew(), name=f"lease {self._cluster}")
                self._renewing.add_done_callback(report_task_failure)
                return last_holder
        raise self._refused("someone", None)

    async def ours(self) -> bool:
        """Read the Lease and return whether this run still holds it. Raises ApiError."""
        return (await self._read()).holder == self._me

    async def release(self, within: float = RELEASE) -> None:
        """Delete the Lease if this run still holds it. Raises no errors.

        If the cluster does not respond within `within` seconds, the Lease expires by itself.
        """
        await stop_tasks(self._renewing)
        self._renewing = None
        if self._held is None:
            return
        self._held = None
        with contextlib.suppress(ApiError, TimeoutError):
            async with asyncio.timeout(within):
                for _ in range(_TRIES):  # the server may still carry out a renewal that was cancelled
                    lease = await self._read()
                    if lease.holder != self._me or await _delete_unchanged(self._client, self._network, lease):
                        return

    async def _read(self) -> _LeaseView:
        return _LeaseView(await self._client.get(self._ref))

    async def _find_dead_holder(self, lease: _LeaseView) -> str | None:
        """Return the previous holder if its run has ended. Raises BevelError(LEASE_HELD) if it still runs, or ApiError."""
        holder = lease.holder
        lasts = lease.duration
        if lease.is_unheld:
            return holder or None
        if 0 <= lease.measure_age(self._now()) <= lasts:
            raise self._refused(holder, lease.since)
        self._tell(
            f"The Lease held by {holder.partition(':')[0]} in cluster {self._cluster} has expired, but the clocks "
            f"may be out of sync. bevel-tui will watch the Lease for {lasts:g} s before taking it over."
        )
        loop = asyncio.get_running_loop()
        end = loop.time() + lasts
        while (seconds_left := end - loop.time()) > 0:
            await asyncio.sleep(min(READ_EVERY, seconds_left))
            current_lease = await self._read()
            if not current_lease:
                return holder
            if current_lease.spec != lease.spec:
                raise self._refused(current_lease.holder, current_lease.since)
        return holder

    def _refused(self, holder: str, since: str | None) -> BevelError:
        user_and_host = holder.partition(":")[0]
        when = f" since {since.partition('.')[0]}Z" if since else ""
        return BevelError(
            Code.LEASE_HELD,
            f"Another run is changing network {self._network} in cluster {self._cluster}: {user_and_host} holds the Lease{when}.",
            details=(f"Lease {HOME}/{object_name(self._network)}, holder {holder}",),
        )

    def _build_spec(self, *, transitions: int = 0) -> MutableObject:
        current_time = datetime.fromtimestamp(self._now(), UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
        return {
            "holderIdentity": self._me,
            "leaseDurationSeconds": DURATION,
            "acquireTime": current_time,
            "renewTime": current_time,
            "leaseTransitions": transitions,
        }

    def _build_lease(self) -> MutableObject:
        metadata = {"name": self._ref.name, "namespace": HOME, "labels": network_labels(self._network)}
        return {"apiVersion": self._ref.api_version, "kind": "Lease", "metadata": metadata, "spec": self._build_spec()}

    async def _renew(self) -> None:
        renewed = asyncio.get_running_loop().time()
        pause = RENEW
        while True:
            await asyncio.sleep(pause)
            pause = RENEW
            try:
                lease = await self._client.get(self._ref)
                holder = _LeaseView(lease).holder
                if lease is None or holder != self._me:
                    self._held = None
                    self._lost(f"The Lease in cluster {self._cluster} now belongs to {holder or 'nobody'}.")
                    return
                lease["spec"]["renewTime"] = self._build_spec()["renewTime"]
                self._held = await self._client.replace(lease)
                renewed = asyncio.get_running_loop().time()
            except ApiError as error:
                if not error.status:
                    # The cluster does not respond, so no run can change it, and the other clusters continue. The Lease
                    # is read again as soon as the cluster responds.
                    pause = AWAY
                    continue
                if asyncio.get_running_loop().time() - renewed > DURATION - RENEW:
                    self._lost(f"The Lease in cluster {self._cluster} could not be renewed: {error.message}")
                    return


@contextlib.asynccontextmanager
async def hold_network_leases(
    clusters: Mapping[str, ClusterClient], network: str, *, lost: Callable[[str], None]
) -> AsyncIterator[None]:
    """Hold the network's Lease in each of these clusters. Raises BevelError(LEASE_HELD) or ApiError.

    This is for commands that change several clusters outside a run. `lost` gets the reason if a Lease is lost.
    """
    async with contextlib.AsyncExitStack() as stack:
        run = secrets.token_hex(4)
        for name in sorted(clusters):
            lease = Lease(clusters[name], name, network, run, lost=lost)
            await lease.acquire()
            stack.push_async_callback(lease.release)
        yield

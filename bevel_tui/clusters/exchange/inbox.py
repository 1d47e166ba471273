"""What a command knows from other operators: the bundles in its clusters, and the newer ones in the exchange.

Reading changes nothing, so a preview sees what a deployment would. `store` then keeps the new bundles in the clusters,
where they outlive the exchange and show when an older one is played back.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path

from bevel_tui.clusters.exchange.exchange_store import ExchangeStore, Files
from bevel_tui.clusters.exchange.git_repository import GitRepository
from bevel_tui.clusters.exchange.shared_folder import SharedFolder
from bevel_tui.clusters.exchange.verify_bundle import is_signed_with_other_key, verify_bundle
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.state import received_bundles
from bevel_tui.clusters.state.bundle_file import Bundle, bundle_error, dump, parse_bundle
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.plan.observed.questions import BundleReports
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import BUNDLE_REJECTED, Notice
from bevel_tui.system.locations import expand_home
from bevel_tui.text.printable import printable

#: Neither a Git server nor a network share can be watched. The steps of a run share one reading for this long.
POLL_SECONDS = 5.0
_MOST_REJECTIONS = 20


def open_exchange(network: Network, make_folder: Callable[[], Path]) -> ExchangeStore | None:
    """Return the network's exchange, if it has one. `make_folder` returns an empty private folder."""
    exchange = network.consortium.exchange if network.consortium else None
    if exchange is None:
        return None
    if exchange.git is not None:
        url = str(expand_home(exchange.git)) if exchange.git.startswith("~") else exchange.git
        return GitRepository(url, exchange.branch, make_folder())
    return SharedFolder(expand_home(str(exchange.folder)))


class Inbox:
    """The bundles that one command has received. The methods that use clusters may raise ApiError."""

    def __init__(
        self,
        network: Network,
        clients: Iterable[ClusterClient],
        place: ExchangeStore | None = None,
        allowed: Collection[str] = (),
    ) -> None:
        self._network = network
        self._clients = tuple(clients)
        self._place = place
        self._allowed = allowed
        self._suffix = f".{network.consortium.id}.yaml" if network.consortium else ""
        self._lock = asyncio.Lock()
        self._stamps: tuple[int, ...] | None = None
        self._polled_at = float("-inf")
        self._files: dict[str, bytes | None] = {}
        self._accepted: dict[str, Bundle] = {}
        self._rekeyed: set[str] = set()
        self.is_read = False
        self.received = ReceivedContent()
        #: the whole bundle that each of this operator's organizations has in the exchange, if it is valid
        self.published: dict[str, Bundle] = {}
        #: a warning for each file that was rejected
        self.rejections: list[Notice] = []
        #: why the exchange could not be read the last time, if it could not
        self.failure: BevelError | None = None

    async def read(self) -> None:
        """Read the clusters and the exchange, unless that has been done."""
        if not self.is_read:
            await self.refresh(())

    async def refresh(self, stamps: tuple[int, ...], *, anyway: bool = False) -> None:
        """Read the exchange if it is due, and the clusters if `stamps` have changed or `anyway` is set.

        `stamps` are the change counters of the watched namespaces (see `ObjectCache.stamp`).
        """
        async with self._lock:
            if anyway or stamps != self._stamps:
                stored = await received_bundles.read(self._clients, self._network.name)
                self._add_accepted(stored)
                self.received = stored.select_trusted(self._network)
                self._stamps = stamps
            if asyncio.get_running_loop().time() - self._polled_at >= POLL_SECONDS:
                await self._read_exchange()
            self.is_read = True

    async def summarize(self) -> BundleReports:
        """Return what the rules need to know."""
        await self.read()
        reports = self.received.summarize(founder(self._network).name)
        return reports._replace(
            rejections=tuple(self.rejections), exchange_failure=self.failure, rekeyed=frozenset(self._rekeyed)
        )

    async def store(self, change: Callable[[ReceivedContent], None] = lambda content: None) -> None:
        """Keep the bundles from the exchange in every cluster, and apply `change` there too. Raises BevelError."""

        def change_all(content: ReceivedContent) -> None:
            self._add_accepted(content)
            change(content)

        async with self._lock:
            for client in self._clients:
                await received_bundles.update(client, self._network.name, change_all)
            change(self.received)

    async def publish(self, bundles: Mapping[str, Bundle]) -> None:
        """Replace the files of this operator's organizations in the exchange. Raises BevelError."""
        texts = {f"{name}{self._suffix}": dump(bundle) for name, bundle in bundles.items()}
        for name, text in texts.items():
            parse_bundle(text.encode(), name)  # the others would reject it, for example for its size
        async with self._lock:
            if self._place is not None:
                await self._place.write_files(texts, ", ".join(bundles))
            self._files |= {name: text.encode() for name, text in texts.items()}
            self.published |= bundles

    async def require_exchange(self) -> None:
        """Raise BevelError unless the exchange has been read, or can be read now."""
        async with self._lock:
            if self.failure is not None:
                await self._read_exchange()
            if self.failure is not None:
                raise self.failure

    def _add_accepted(self, content: ReceivedContent) -> None:
        for bundle in self._accepted.values():
            content.add(bundle)

    async def _read_exchange(self) -> None:
        if self._place is None:
            return
        names = frozenset(f"{organization.name}{self._suffix}" for organization in self._network.organizations)
        try:
            files = await self._place.read_files(self._suffix, names)
        except BevelError as error:
            self.failure = error
        else:
            self.failure = None
            self._open_files(files, names)
        self._polled_at = asyncio.get_running_loop().time()

    def _open_files(self, files: Files, names: Collection[str]) -> None:
        for name, content in sorted(files.items()):
            if name in self._files and self._files[name] == content:
                continue
            self._files[name] = content
            sender = name.removesuffix(self._suffix)
            try:
                if name in names:
                    self._open_file(sender, content)
                elif sender not in self.received.former_senders:
                    remedy = "If it is joining, deploy the preset that lists it. Otherwise, delete the file."
                    raise bundle_error("The file is from an organization that is not in your preset", remedy=remedy)
            except BevelError as error:
                self._report_rejection(name, error)

    def _open_file(self, sender: str, content: bytes | None) -> None:
        if content is None:
            raise bundle_error("The file is too large, unreadable or not a regular file")
        bundle = parse_bundle(content, "The file")
        if bundle.senders != (sender,):
            raise bundle_error(f"The file is not the bundle of {sender}")
        is_own = sender in managed_organizations(self._network)
        if is_own and is_signed_with_other_key(self._network, bundle):
            self._rekeyed.add(sender)
            raise bundle_error(f"The file is signed with a key that is no longer that of {sender}")
        accepted = verify_bundle(self._network, bundle, self.received, self._allowed)
        if is_own:
            self.published[sender] = bundle
        self._accepted[sender] = accepted
        self.received.add(accepted)

    def _report_rejection(self, name: str, error: BevelError) -> None:
        if len(self.rejections) >= _MOST_REJECTIONS:
            return
        reason = printable(" ".join((error.message, *error.details[:3])), 600)
        has_own_remedy = error.remedy != bundle_error("").remedy
        remedy = error.remedy if has_own_remedy else "Its owner's next deployment replaces it."
        text = f"Ignored {printable(name, 120)} in the exchange. {reason} {remedy}"
        self.rejections.append(Notice(level="warning", text=text, code=BUNDLE_REJECTED))

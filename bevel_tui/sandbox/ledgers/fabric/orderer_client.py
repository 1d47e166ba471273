"""Simulates how a Job that updates a channel finds an orderer and waits for others (find_orderer.sh and waits.sh)."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Iterable, Sequence
from contextlib import suppress

from bevel_tui.platforms.fabric.charts.orderer_roots import ROOTS
from bevel_tui.sandbox.ledgers.fabric import blocks, replication
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, digest
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext

_SEARCH_SECONDS = 15
_WAIT_SECONDS = 30
_PAUSE_SECONDS = 5


def list_added_roots(context: PodContext) -> list[bytes]:
    """Return the CA certificates that other ordering organizations have handed over."""
    return [pem for path, pem in context.files.items() if path.startswith(f"{ROOTS}/")]


class OrdererClient:
    """The ``peer channel fetch`` command of one Job, with the roots that the Job has learned so far."""

    def __init__(self, context: PodContext, channel: str, authority: bytes, roots: Iterable[bytes]) -> None:
        """`authority` is the CA of the Job's own identity, and `roots` are the other CAs that it trusts."""
        self._context = context
        self._name = channel
        self._msp = context.env.get("CORE_PEER_LOCALMSPID", "")
        self._ledgers = context.world.ledger(Ledgers)
        self._authority = authority
        self._roots = [authority, *roots]

    def trust(self, authority_keys: Iterable[str]) -> None:
        """Trust the CAs with these digests from now on."""
        self._roots += (self._ledgers.certificates.get(key, b"") for key in authority_keys)

    async def find_channel(self) -> SimulatedChannel:
        """Return the channel from the first orderer that has a leader, or raise ContainerFailed."""
        env = self._context.env
        responses: dict[str, str] = {}
        for _ in range(_SEARCH_SECONDS // _PAUSE_SECONDS + 1):
            if responses:
                await self._context.world.clock.sleep(_PAUSE_SECONDS)
            responses.clear()
            channel = await self._try_orderers(
                f"{env.get('ORDERER_URL', '')} {env.get('ORDERERS', '')}".split(), responses
            )
            if channel is None and (known := await self._read_own_peer()):
                self._trust_orderers(known)
                channel = await self._try_orderers(known.consenters, responses)
            if channel is not None:
                self._trust_orderers(channel)
                return channel
        reasons = "; ".join(f"{address}: {response}" for address, response in responses.items())
        raise self._context.fail(f"Error: no orderer of channel {self._name} responds with a leader: {reasons}")

    async def check_connection(self) -> None:
        """Raise ContainerFailed unless an orderer delivers the channel, or refuses it to an outsider."""
        try:
            await self.find_channel()
        except ContainerFailed as error:
            if "FORBIDDEN" not in error.message:
                summary = f"Error: {self._msp} cannot use the existing orderers of channel {self._name}"
                raise self._context.fail(f"{summary}: {error.message.partition('with a leader: ')[2]}") from None

    async def wait_until_reached(self, addresses: Iterable[str]) -> None:
        """Wait until each address accepts a TLS connection."""
        for address in addresses:

            async def connect(address: str = address) -> None:
                prefix = f"Error: {self._msp} cannot reach the new orderer {address}"
                await self._connect(address, f"{prefix}: orderer client failed to connect to {address}")

            await self._retry(connect)

    async def wait_until_active(self, channel: SimulatedChannel, needed: int, addresses: Sequence[str]) -> list[str]:
        """Wait until `needed` of the consenters have a leader and the newest block, and return those that do."""
        active: list[str] = []

        async def count() -> None:
            active[:] = [address for address in addresses if await self._is_active(channel, address)]
            if len(active) < needed:
                inactive = " ".join(address for address in addresses if address not in active)
                raise self._context.fail(f"Error: these consenters of channel {self._name} are not active: {inactive}")

        await self._retry(count)
        return active

    async def wait_for_follower(self, channel: SimulatedChannel, host: str, orderer: str) -> None:
        """Wait until an orderer, identified by its certificate's digest, has downloaded the channel."""

        async def compare_heights() -> None:
            has_channel = orderer in channel.orderers or orderer in channel.evicted
            height = replication.read_copy(self._context.world, channel, orderer).height if has_channel else 0
            if height < channel.height:
                raise self._context.fail(
                    f"Error: {host} has stopped downloading channel {self._name} at {height} of {channel.height} blocks"
                )

        await self._retry(compare_heights, 2 * _WAIT_SECONDS)

    async def _retry(self, attempt: Callable[[], Awaitable[None]], seconds: int = _WAIT_SECONDS) -> None:
        for _ in range(seconds // _PAUSE_SECONDS):
            with suppress(ContainerFailed):
                return await attempt()
            await self._context.world.clock.sleep(_PAUSE_SECONDS)
        return await attempt()

    def _trust_orderers(self, channel: SimulatedChannel) -> None:
        self.trust(channel.authority_keys.get(msp, "") for msp in channel.ordering)

    async def _try_orderers(self, addresses: Iterable[str], responses: dict[str, str]) -> SimulatedChannel | None:
        for address in addresses:
            try:
                if address not in responses:
                    return (await self._fetch(address))[0]
            except ContainerFailed as error:
                responses[address] = error.message
        return None

    async def _is_active(self, channel: SimulatedChannel, address: str) -> bool:
        try:
            _, orderer = await self._fetch(address)
        except ContainerFailed:
            return False
        return replication.read_copy(self._context.world, channel, orderer).height >= channel.height

    async def _connect(self, address: str, error_prefix: str) -> str:
        roots = b"\n".join(dict.fromkeys(self._roots))
        return digest(await self._context.connect(address, roots, error_prefix, blocks.ORDERER_PORT))

    async def _fetch(self, address: str) -> tuple[SimulatedChannel, str]:
        """Return the channel and the digest of the orderer that delivers it, or raise ContainerFailed."""
        context = self._context
        prefix = f"failed to create deliver client for orderer: orderer client failed to connect to {address}"
        orderer = await self._connect(address, prefix)
        channel = self._ledgers.channels.get(self._name)
        if channel is None or not channel.is_served_by(orderer):
            raise context.fail("can't read the block: &{NOT_FOUND}")
        replication.synchronize(context.world, channel, ends_election=True)
        running = blocks.running_nodes(context.world, blocks.ORDERER_PORT)
        if not channel.choose_leader(blocks.find_quorum(context.world, channel, running, orderer)):
            raise context.fail("can't read the block: &{SERVICE_UNAVAILABLE}")
        if not channel.has_organization(self._msp) or not channel.trusts(self._msp, self._authority):
            raise context.fail("can't read the block: &{FORBIDDEN}")
        return channel, orderer

    async def _read_own_peer(self) -> SimulatedChannel | None:
        """Return the channel as the organization's first peer knows it, or None if that peer cannot deliver it."""
        channel = self._ledgers.channels.get(self._name)
        try:
            peer = await self._connect(self._context.env.get("CORE_PEER_ADDRESS", ""), "")
        except ContainerFailed:
            return None
        if channel is None or peer not in channel.peers:
            return None
        return replication.read_channel(self._context.world, channel, peer)

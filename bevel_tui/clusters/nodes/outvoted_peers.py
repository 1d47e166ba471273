"""Remember, for one run, which peers the stop rule must not count as endorsers because of their state."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Mapping, Set

from bevel_tui.network.ledger.peer_states import StateOutcome
from bevel_tui.platforms.common.quorums import LedgerNode, count_majority

#: each peer's outcome by channel
PeerOutcomes = Mapping[LedgerNode, Mapping[str, StateOutcome]]
#: No restart repairs a wrong state, so these outcomes hold for the whole run.
_FINAL_OUTCOMES = frozenset({"same", "wrong"})
#: Any other comparison is tried this often in a row, and again after this many seconds.
_ATTEMPTS = 2
_RETRY_SECONDS = 60.0
#: fewer cannot outvote a peer
_MIN_PEERS = 3


class OutvotedPeers:
    """Calls `compare` until each peer's outcome is final."""

    def __init__(self, compare: Callable[[Set[LedgerNode]], Awaitable[PeerOutcomes]]) -> None:
        self._compare = compare
        self._channels: dict[LedgerNode, set[str]] = {}
        self._proven: set[tuple[LedgerNode, str]] = set()
        self._due: dict[LedgerNode, float] = {}

    async def find_channels(self, peers: Set[LedgerNode]) -> dict[LedgerNode, tuple[str, ...]]:
        """Return the channels in which a majority contradicts each peer. `peers` are those that respond now."""
        loop = asyncio.get_running_loop()
        pending = {peer for peer in peers if self._due.get(peer, 0.0) <= loop.time()}
        for _ in range(_ATTEMPTS):
            if not pending or len(peers) < _MIN_PEERS:
                break
            outcomes = await self._compare(peers)
            self._record(outcomes)
            self._due |= dict.fromkeys(pending, float("inf"))
            pending = {peer for peer in pending if not _FINAL_OUTCOMES.issuperset(outcomes.get(peer, {}).values())}
            self._due |= dict.fromkeys(pending, loop.time() + _RETRY_SECONDS)
        return {peer: tuple(sorted(channels)) for peer, channels in self._channels.items() if channels}

    def _record(self, outcomes: PeerOutcomes) -> None:
        for peer, own in outcomes.items():
            channels = self._channels.setdefault(peer, set())
            for channel, outcome in own.items():
                results = [other[channel] for other in outcomes.values() if channel in other]
                has_majority = results.count("same") >= count_majority(len(results))
                if outcome == "wrong":
                    self._proven.add((peer, channel))
                if (peer, channel) in self._proven or (outcome == "differs" and has_majority):
                    channels.add(channel)
                elif outcome == "same":
                    channels.discard(channel)

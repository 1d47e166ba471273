"""The pulse's history and chart: what counts as traffic, as zero, as unknown and as an outage."""

from __future__ import annotations

from dataclasses import replace
from functools import reduce

import pytest

from bevel_tui.diagnosis.health.channel_answers import is_channel_working, list_spared_channels
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.model import BrokenLink
from bevel_tui.operations.watch.pulse_sampler import is_missing_blocks
from bevel_tui.platforms.fabric.health.node_figures import read_page
from bevel_tui.records.chain_reading import ChainKey, ChainReading
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.dashboard.pulse_chains import PulseChainFacts
from bevel_tui.views.dashboard.pulse_chart import ChainPulse, draw_pulse
from bevel_tui.views.dashboard.pulse_history import KEPT_SECONDS, PulseHistory
from bevel_tui.views.situation.model import Outage
from tests.ui.dashboard.sample_snapshots import partitioned

ORDERS = ChainKey("trade", "orders")
WORKING = PulseChainFacts(is_working=True)


def read_busy(start: int, end: int, **changes: object) -> list[ChainReading]:
    """Return readings of a chain with one block and three transactions a second."""
    return [replace(ChainReading(ORDERS, at, "peer0", at, 3 * at), **changes) for at in range(start, end + 1, 2)]


def read_still(start: int, end: int) -> list[ChainReading]:
    return read_busy(start, end, height=start, transactions=3 * start)


def record(readings: list[ChainReading]) -> PulseHistory:
    return reduce(PulseHistory.add, readings, PulseHistory())


def draw_chain(readings: list[ChainReading], now: float, **fields: object) -> str:
    chain = ChainPulse(ORDERS, WORKING, record(readings))._replace(**fields)
    return strip_styles(draw_pulse(chain, now, Canvas(74)))


@pytest.mark.parametrize(
    ("process", "offset"),
    [("peer0", -12), ("peer0 again", -12), ("peer0 again", 5000), ("peer1", 900)],
    ids=["unreported restart", "restart", "replay", "other node"],
)
def test_a_new_counter_leaves_one_unknown_sample_and_no_spike(process: str, offset: int) -> None:
    later = [replace(one, transactions=one.transactions + offset) for one in read_busy(4, 6, process=process)]
    assert record(read_busy(0, 2) + later).list_rates("transactions", 0, 2, 3) == [3, None, 3]


def test_a_node_that_stalls_and_catches_up_shows_neither_idleness_nor_a_spike() -> None:
    behind = replace(read_still(2, 6)[-1], is_behind=True)
    history = record([*read_busy(0, 0), *read_still(2, 4), behind, *read_busy(8, 10)])
    assert history.list_rates("transactions", 0, 2, 5) == [3, None, None, None, 3]


@pytest.mark.parametrize(
    ("height", "asked", "best", "is_behind"),
    [(99, 1, None, False), (99, 5, None, True), (50, 1, None, True), (100, 5, 101, False), (100, 5, 400, True)],
)
def test_blocks_get_time_to_spread(height: int, asked: float, best: int | None, is_behind: bool) -> None:
    front = LedgerMetrics("east", "maker", "peer0", 100)
    known = [front, replace(front, channel="other", height=9000)]
    assert is_missing_blocks(replace(front, height=height, asked=asked, best_height=best), known) == is_behind


def test_the_history_is_bounded_and_survives_a_clock_that_is_set_back() -> None:
    history = record(read_busy(0, 2000))
    assert len(history.intervals) == KEPT_SECONDS / 2
    assert history.add(ChainReading(ORDERS, 1500, "peer0", 2002, 6006)).intervals[-1].end == 1500


def test_an_outage_is_a_gap_and_a_missing_sample_is_not() -> None:
    readings = read_busy(0, 10) + read_busy(30, 40)
    bars = "▆" * 10
    assert draw_chain(readings, 40, outages=[Outage(10, 30, 30)]) == f"{bars}{'╌' * 20}{bars}  3.0 tx/s · block 40"
    assert draw_chain(readings, 40) == f"{bars}{'·' * 20}{bars}  3.0 tx/s · block 40"


@pytest.mark.parametrize(
    ("state", "ending"), [("down", "╌" * 30 + "  down"), ("unknown", "╌" * 10 + "·" * 20 + "  unknown")]
)
def test_an_open_outage_grows_only_while_it_is_confirmed(state: str, ending: str) -> None:
    assert draw_chain(read_busy(0, 10), 40, outages=[Outage(10, 20)], state=state).endswith(ending)


def test_a_channel_without_blocks_is_idle_only_while_it_works_and_is_sampled() -> None:
    readings = read_still(0, 40)
    assert draw_chain(readings, 40) == f"{'▁' * 40}  idle · block 0"
    assert draw_chain(readings, 40, state="down").endswith("  down · block 0")
    assert draw_chain(readings, 40, facts=PulseChainFacts(is_working=False)).endswith("  0 tx/s · block 0")
    assert "·  unknown" in draw_chain(readings, 60)


def test_a_backlog_after_a_repair_does_not_flatten_the_chart() -> None:
    later = [replace(one, transactions=one.transactions + 900) for one in read_busy(22, 40)]
    assert draw_chain(read_busy(0, 20) + later, 40).split()[0] == "▃" * 20 + "▆▆" + "▃" * 18


def test_an_old_block_has_its_age() -> None:
    assert draw_chain(read_busy(0, 10) + read_still(10, 40)[1:], 40).endswith("  idle · block 10, 30 s ago")


def test_nodes_without_a_transaction_counter_show_only_blocks() -> None:
    assert draw_chain(read_busy(0, 40, transactions=None), 40) == f"{'▆' * 40}  60 blocks/min · block 40"


def test_an_outage_of_one_channel_leaves_the_other_idle() -> None:
    health = evaluate_health(partitioned(), partitioned().networks[0])
    others = [replace(one, service=replace(one.service, channel="audit"), answer="yes") for one in health.quorums]
    health = replace(health, verdict=replace(health.verdict, quorums=(*health.quorums, *others)))
    outages = [Outage(20, 40, spared=list_spared_channels(health))]
    chains = []
    for channel in ("audit", "allchannel"):
        facts = PulseChainFacts(is_working=is_channel_working(health, channel))
        chains.append(ChainPulse(ChainKey("trade", channel), facts, record(read_still(0, 40)), outages, "down"))
    idle, down = (strip_styles(draw_pulse(chain, 40, Canvas(80))) for chain in chains)
    assert idle.endswith("▁  idle · block 0")
    assert down.endswith("╌  down · block 0")
    assert chains[1].rank < chains[0].rank


def test_an_unreachable_peer_spares_the_channels_that_do_not_need_it() -> None:
    health = evaluate_health(partitioned(), partitioned().networks[0])
    quorums = [replace(one, answer="yes") for one in health.quorums]
    ordering = next(one for one in quorums if one.service.kind == "consensus")
    quorums.append(replace(ordering, service=replace(ordering.service, channel="audit")))
    peer = next(state for state in health.nodes if state.node.organization == "carrier")
    verdict = replace(health.verdict, quorums=tuple(quorums))
    health = replace(health, verdict=verdict, broken_links=(BrokenLink("service", peer, ""),))
    assert list_spared_channels(health) == {"audit"}


def test_a_busy_chain_comes_before_an_idle_one() -> None:
    idle, busy = (ChainPulse(ORDERS, WORKING, record(read(0, 40))) for read in (read_still, read_busy))
    assert busy.rank < idle.rank


@pytest.mark.parametrize("width", [20, 78, 300])
def test_the_pulse_fits_every_canvas(width: int) -> None:
    chain = ChainPulse(ORDERS, WORKING, record(read_busy(0, 60)), [Outage(59, 60)], label="c" * 99)
    assert len(strip_styles(draw_pulse(chain, 60, Canvas(width)))) <= width


def test_a_peer_counts_the_valid_transactions_of_each_channel() -> None:
    page = """
ledger_blockchain_height{channel="a"} 9
ledger_blockchain_height{channel="b"} 4
gossip_membership_total_peers_known{channel="b"} 1
ledger_transaction_count{chaincode="x:1",channel="a",validation_code="VALID"} 1.25e+07
ledger_transaction_count{chaincode="y:1",channel="a",validation_code="VALID"} 2
ledger_transaction_count{chaincode="y:1",channel="a",validation_code="MVCC_READ_CONFLICT"} 5
"""
    assert [figures.committed for figures in read_page(page)] == [12_500_002, 0]
    (orderer,) = read_page('ledger_blockchain_height{channel="a"} 9')
    assert orderer.committed is None

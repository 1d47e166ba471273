"""When an inbox reads the clusters and the exchange, what it keeps, and how it reports files that don't count."""

import asyncio
from pathlib import Path

import pytest

from bevel_tui.clusters.exchange.inbox import POLL_SECONDS, Inbox, open_exchange
from bevel_tui.clusters.exchange.shared_folder import SharedFolder
from bevel_tui.clusters.state import received_bundles
from bevel_tui.clusters.state.bundle_file import Item, dump
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.records.consortium import Exchange
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import BUNDLE_REJECTED
from tests.clusters.exchange.memory_consortium import (
    CERTIFICATES,
    ID,
    REPORTED,
    MemoryExchange,
    add_consortium,
    list_handoffs,
    make_bundle_of,
    see,
    sign,
)
from tests.clusters.exchange.patchable_cluster import PatchableCluster

pytestmark = pytest.mark.looptime(start=0)

REPLACED_LATER = "Its owner's next deployment replaces it."


@pytest.fixture
def exchange():
    return MemoryExchange()


@pytest.fixture
def clusters():
    return [PatchableCluster("west"), PatchableCluster("spare")]


@pytest.fixture
def inbox(exchange, clusters):
    """beta's inbox."""
    return Inbox(add_consortium(see("corda", "beta")), clusters, exchange)


def sign_as(name, **options):
    return sign(make_bundle_of("corda", name, ("alpha",)), **options)


async def read_stored(cluster):
    return await received_bundles.read([cluster], "trade")


async def store(cluster, bundle):
    await received_bundles.update(cluster, "trade", lambda content: content.add(bundle))


async def test_reading_changes_nothing_and_storing_keeps_the_bundles_in_every_cluster(inbox, exchange, clusters):
    exchange.put("alpha", sign())
    await inbox.read()
    assert (list_handoffs(inbox.received.signed["alpha"]), inbox.published) == (CERTIFICATES["beta"], {})
    assert [cluster.writes for cluster in clusters] == [[], []]

    await inbox.store(lambda content: content.unexported.update(gamma=["step"]))
    for content in (inbox.received, *[await read_stored(cluster) for cluster in clusters]):
        assert (list_handoffs(content.signed["alpha"]), content.unexported) == (
            CERTIFICATES["beta"],
            {"gamma": ["step"]},
        )


async def test_the_exchange_is_read_once_per_interval_and_read_does_not_repeat_it(inbox, exchange):
    await inbox.read()
    await asyncio.sleep(POLL_SECONDS - 1)
    await inbox.refresh(())
    await asyncio.sleep(1)
    await inbox.read()
    assert exchange.readings == 1

    await inbox.refresh(())
    assert exchange.readings == 2


@pytest.mark.parametrize(
    ("stamps", "anyway", "senders"),
    [((1,), False, {"alpha"}), ((2,), False, {"alpha", "gamma"}), ((1,), True, {"alpha", "gamma"})],
    ids=["unchanged", "changed", "anyway"],
)
async def test_the_clusters_are_read_again_after_a_change_without_losing_a_bundle(
    inbox, exchange, clusters, stamps, anyway, senders
):
    exchange.put("alpha", sign())
    await inbox.refresh((1,))
    await store(clusters[1], sign_as("gamma"))
    await inbox.refresh(stamps, anyway=anyway)
    assert inbox.received.signed.keys() == senders


async def test_a_changed_file_is_opened_again_and_a_bad_one_is_reported_once(inbox, exchange):
    exchange.put("alpha", sign(done=()))
    exchange.put("gamma", None)
    await inbox.read()
    exchange.put("alpha", sign(seconds=1))
    await asyncio.sleep(POLL_SECONDS)
    await inbox.refresh(())

    reports = await inbox.summarize()
    assert (reports.done, len(reports.rejections)) == (frozenset(REPORTED), 1)


@pytest.mark.parametrize(
    ("name", "make_content", "reason"),
    [
        pytest.param("gamma", lambda: None, f"The file is too large, unreadable or not a regular file. {REPLACED_LATER}", id="unreadable"),
        pytest.param("gamma", sign, f"The file is not the bundle of gamma. {REPLACED_LATER}", id="misplaced"),
        pytest.param(
            "delta", sign,
            "The file is from an organization that is not in your preset. If it is joining, deploy the preset that lists it. "
            "Otherwise, delete the file.",
            id="a stranger",
        ),
        pytest.param(
            "alpha", lambda: sign(key=SigningKey.generate()),
            "The bundle is rejected, because it is not signed with the key that your preset has for alpha. If alpha has a new "
            "key, confirm it over a channel that you trust, and put it into the preset.",
            id="another's unknown key",
        ),
    ],
)  # fmt: skip
async def test_a_file_that_does_not_count_is_named_with_its_reason_and_remedy(
    inbox, exchange, name, make_content, reason
):
    exchange.put(name, make_content())
    reports = await inbox.summarize()
    assert [(one.level, one.code, one.text) for one in reports.rejections] == [
        ("warning", BUNDLE_REJECTED, f"Ignored {name}.{ID}.yaml in the exchange. {reason}")
    ]
    assert (reports.senders, reports.rekeyed) == ({}, frozenset())


async def test_the_file_that_a_removed_member_has_left_is_ignored_silently(inbox, exchange, clusters):
    await store(clusters[0], sign(senders=("delta",)))
    exchange.put("delta", b"anything")
    reports = await inbox.summarize()
    assert (reports.rejections, reports.senders) == ((), {})


async def test_a_flood_of_files_causes_twenty_warnings(inbox, exchange):
    for number in range(25):
        exchange.put(f"stranger{number}", None)
    assert len((await inbox.summarize()).rejections) == 20


async def test_an_operator_finds_the_whole_bundle_that_it_has_published(exchange, clusters):
    exchange.put("alpha", sign())
    inbox = Inbox(add_consortium(see("corda", "alpha")), clusters, exchange)
    await inbox.read()
    assert (inbox.published, inbox.received.signed["alpha"].items) == ({"alpha": sign()}, ())


async def test_an_own_file_with_a_former_key_shows_that_the_organization_has_deployed_before(inbox, exchange):
    exchange.put("beta", sign_as("beta", key=SigningKey.generate()))
    reports = await inbox.summarize()
    assert (reports.rekeyed, inbox.published) == (frozenset({"beta"}), {})
    assert "The file is signed with a key that is no longer that of beta." in reports.rejections[0].text


async def test_a_failure_of_the_exchange_is_kept_until_it_can_be_read_again(inbox, exchange):
    exchange.put("alpha", sign())
    exchange.is_down = True
    assert (await inbox.summarize()).exchange_failure.code is Code.EXCHANGE_UNAVAILABLE
    with pytest.raises(BevelError, match="The exchange is down"):
        await inbox.require_exchange()

    exchange.is_down = False
    await inbox.require_exchange()
    await inbox.require_exchange()
    assert (inbox.failure, list(inbox.received.signed), exchange.readings) == (None, ["alpha"], 3)


async def test_a_published_bundle_replaces_the_operators_file(inbox, exchange):
    bundle = sign_as("beta")
    await inbox.publish({"beta": bundle})
    assert (exchange.files, exchange.authors) == ({f"beta.{ID}.yaml": dump(bundle).encode()}, ["beta"])
    assert inbox.published == {"beta": bundle}


async def test_a_bundle_that_the_others_would_reject_is_not_published(inbox, exchange):
    item = Item.of("handoff", make_bundle_of().items[0].source.ref, {"tls.crt": b"changed"})
    damaged = sign_as("beta", items=(item.model_copy(update={"data": {"tls.crt": "after its digest"}}),))
    with pytest.raises(BevelError, match="has been modified"):
        await inbox.publish({"beta": damaged})
    assert (exchange.files, inbox.published) == ({}, {})


async def test_without_a_consortium_an_inbox_has_only_what_was_imported(clusters):
    await store(clusters[0], make_bundle_of())
    inbox = Inbox(see("corda", "beta"), clusters)
    reports = await inbox.summarize()
    assert (reports.done, reports.exchange_failure) == (frozenset(REPORTED), None)
    await inbox.publish({"beta": make_bundle_of()})
    assert list(inbox.published) == ["beta"]


def test_a_network_without_an_exchange_has_no_place_and_a_folder_may_be_in_the_home_folder():
    def open_place(network):
        return open_exchange(network, lambda: pytest.fail("only Git needs a folder"))

    network = see("corda", "beta")
    assert (open_place(network), open_place(add_consortium(network))) == (None, None)
    assert open_place(add_consortium(network, Exchange(folder="~/bundles"))) == SharedFolder(Path.home() / "bundles")

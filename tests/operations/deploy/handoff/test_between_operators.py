"""Two operators of one plan: runs that wait, bundles between them, and what is kept where. Clusters are in memory."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state.bundle_file import Bundle, Item
from bevel_tui.clusters.state.received_bundles import read, ref
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.handoff.bundle_export import make_bundle
from bevel_tui.operations.deploy.handoff.bundle_import import store_bundle
from bevel_tui.plan.graph import sort_steps
from bevel_tui.plan.ownership import assign_operators
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.operator_waits import OperatorWait
from bevel_tui.records.steps import ClusterFact, HandoffStep, ObjectRef, ReleaseStep

pytestmark = pytest.mark.looptime(start=0)

GENESIS, PEERS = "handoff/genesis/alpha->beta", "handoff/peers/alpha->beta"


@pytest.fixture
def harness(harness: Any) -> Any:
    """As ever; what is the whole network's is kept beside, since each run sees its own side of it."""
    harness.whole = (harness.network, harness.plan)
    return harness


def side(world: Any, own: str, *, other: str) -> Any:
    """From now on the world is seen by one operator, for whom the other's cluster does not exist."""
    network, plan = world.whole
    world.network = seen_by(network, [own])
    world.plan = replace(plan, steps=tuple(assign_operators(world.network, plan.steps)))
    world.unreachable = {other}
    return world


def east(world: Any) -> Any:
    return side(world, "alpha", other="west")


def west(world: Any) -> Any:
    return side(world, "beta", other="east")


async def exported(world: Any) -> Bundle:
    return await make_bundle(east(world).network, world.plan, ["beta"], parts=world.parts)


async def taken(world: Any, bundle: Bundle, **more: Any) -> Any:
    return await store_bundle(west(world).network, world.plan, bundle, parts=world.parts, **more)


def of(events: list[Any], kind: str) -> list[Any]:
    return [event for event in events if event.type == kind]


def outcomes(events: list[Any]) -> dict[str, str]:
    return {event.step: event.outcome for event in of(events, "step-finished")}


def resealed(bundle: Bundle, **changes: Any) -> Bundle:
    """A bundle with right digests that says something else: what a careless or hostile sender could send."""
    return bundle.model_copy(update=changes).sealed()


async def test_the_founder_runs_its_part_and_says_what_is_ready(harness: Any) -> None:
    events = await east(harness).run()
    found = outcomes(events)
    assert events[-1].exit_code == 0
    assert {name for name, outcome in found.items() if outcome == "skipped"} == {
        "west/beta", "west/beta/genesis", "west/beta/member",
    }  # fmt: skip
    (ready,) = [n.text for n in of(events, "notice") if "handoff export" in n.text]
    assert ready.endswith("bevel-tui handoff export --for beta")
    await exported(harness)
    again = await east(harness).run()
    assert not [n for n in of(again, "notice") if "handoff export" in n.text]


async def test_run_continues_when_the_bundle_is_imported(harness: Any) -> None:
    await east(harness).run()
    bundle = await exported(harness)
    assert {item.handoff for item in bundle.items} == {GENESIS, PEERS}
    running = asyncio.create_task(west(harness).run())
    await asyncio.sleep(500)  # longer than the budget of any handoff
    assert not running.done()
    assert (await taken(harness, bundle)).changed == ("west",)
    events = await running
    assert events[-1].exit_code == 0
    waits = of(events, "step-waiting")
    awaited = next(w.operators for w in waits if w.step == GENESIS)
    assert awaited == OperatorWait(organizations=("alpha",), subject="genesis", source="bundle")
    moved = of(events, "handoff-moved")
    assert {m.step for m in moved} == {GENESIS, PEERS}
    assert all("bundle" in m.source and "alpha" in m.source for m in moved)
    assert set(dict(harness.charts.prepared)["west/beta/genesis"]) == {"files/genesis.json", "files/static-nodes.json"}
    assert outcomes(events)["east/alpha/genesis"] == "skipped"


async def test_next_run_after_an_import_changes_nothing(harness: Any) -> None:
    await east(harness).run()
    await taken(harness, await exported(harness))
    assert (await west(harness).run())[-1].exit_code == 0
    before = harness.versions()
    events = await west(harness).run()
    assert events[-1].exit_code == 0
    assert not of(events, "step-waiting")
    assert harness.versions() == before


async def test_deployed_network_does_not_wait_for_a_lost_bundle(harness: Any) -> None:
    """As far as it was handed over once and for all; else nobody could tell whether it is still the same."""
    network, plan = harness.whole
    harness.whole = (network, plan.changed(GENESIS, policy="frozen"))
    await east(harness).run()
    await taken(harness, await exported(harness))
    await west(harness).run()
    await harness.clusters["west"].delete(ref("supply"))
    events = await west(harness).run()
    assert events[-1].exit_code == 0
    assert not of(events, "step-waiting")


async def test_the_budget_of_the_run_ends_the_wait(harness: Any) -> None:
    events = await west(harness).run(timeout=60.0)
    assert (events[-1].outcome, events[-1].exit_code) == ("timed-out", 4)
    assert outcomes(events)["west/beta"] == "ok"
    assert harness.helm.operations == []


async def test_it_waits_as_well_where_it_may_not_watch(harness: Any) -> None:
    await east(harness).run()
    bundle = await exported(harness)
    cluster = harness.clusters["west"]
    watch = cluster.watch

    async def denied(api_version: str, kind: str, namespace: str | None = None, **more: Any) -> Any:
        if (kind, namespace) == ("ConfigMap", "bevel-tui"):
            raise ApiError(403, "Forbidden", "configmaps is forbidden")
        async for change in watch(api_version, kind, namespace, **more):
            yield change

    cluster.watch = denied
    running = asyncio.create_task(west(harness).run())
    await asyncio.sleep(100)
    await taken(harness, bundle)
    assert (await running)[-1].exit_code == 0


async def test_what_is_not_final_is_not_exported(harness: Any) -> None:
    """Static nodes are complete once the last node has entered itself, not when the ConfigMap is there."""
    with pytest.raises(BevelError) as caught:
        await exported(harness)
    assert caught.value.code is Code.HANDOFF_EMPTY
    assert f"not ready: {GENESIS}" in caught.value.details
    harness.clusters["east"].stuck.add("validator-1")
    await east(harness).run(timeout=100.0)
    bundle = await exported(harness)
    assert [item.handoff for item in bundle.items] == [GENESIS]
    assert bundle.pending == (PEERS,)
    await taken(harness, bundle)
    events = await west(harness).run(timeout=60.0)
    assert outcomes(events)[GENESIS] == "ok"
    assert events[-1].exit_code == 4


async def test_bundle_completes_the_steps_of_other_operators(harness: Any) -> None:
    """Beta's member needs alpha's validator, not anything of it (Fabric: a peer joins a channel that orderers have)."""
    network, plan = harness.whole
    member = next(step for step in plan.steps if step.id == "west/beta/member")
    harness.whole = (network, plan.changed(member.id, needs=(*member.needs, "east/alpha/validator-1")))
    harness.clusters["east"].stuck.add("validator-1")
    await east(harness).run(timeout=100.0)
    first = await exported(harness)
    assert (first.done, "east/alpha/validator-1" in first.pending) == ((), True)
    harness.clusters["east"].status(
        "StatefulSet", "alpha", "validator-1", replicas=1, readyReplicas=1, observedGeneration=1, currentRevision="1",
        updateRevision="1",
        updatedReplicas=1,
    )  # fmt: skip
    bundle = await exported(harness)
    assert bundle.done == ("east/alpha/validator-1",)
    running = asyncio.create_task(west(harness).run())
    await asyncio.sleep(20)
    await taken(harness, resealed(bundle, done=()))
    await asyncio.sleep(100)
    assert not running.done()
    await taken(harness, bundle)
    events = await running
    assert events[-1].exit_code == 0
    (awaited,) = [w.operators for w in of(events, "step-waiting") if w.step == "east/alpha/validator-1"]
    assert awaited == OperatorWait(organizations=("alpha",), subject="release validator-1", source="bundle")
    assert outcomes(await west(harness).run())["east/alpha/validator-1"] == "unchanged"


async def test_an_address_that_a_release_needs_comes_with_the_bundle(harness: Any) -> None:
    network, plan = harness.whole
    member = next(step for step in plan.steps if step.id == "west/beta/member")
    wanted = {"peer": ClusterFact("gateway-address", cluster="east")}
    plan = plan.changed(member.id, values=wanted, needs=(*member.needs, "east/address"))
    harness.whole = (network, replace(plan, steps=sort_steps(plan.steps)))
    await east(harness).run()
    bundle = await exported(harness)
    assert (bundle.addresses, bundle.done) == ({"east": "192.0.2.1"}, ("east/address",))
    await taken(harness, bundle)
    assert (await west(harness).run())[-1].exit_code == 0
    assert next(o.values for o in harness.helm.operations if o.release == "member") == {"peer": "192.0.2.1"}


@pytest.mark.parametrize(
    ("changes", "said"),
    [
        ({"network": "other"}, "belongs to network other"),
        ({"platform": "fabric"}, "belongs to a fabric network"),
        ({"receivers": ("gamma",)}, "it is for gamma; you are beta"),
        ({"senders": ("beta",)}, "comes from beta, which you deploy yourself"),
        ({"senders": ("gamma",)}, "gamma, which is not an organization"),
        ({"done": ("west/beta/genesis",)}, "alpha has no such step in your plan"),
        ({"addresses": {"west": "192.0.2.1"}}, "it is not the sender's cluster"),
        ({"items": ()}, "contains nothing"),
    ],
)
async def test_only_what_the_plan_waits_for_is_taken(harness: Any, changes: dict[str, Any], said: str) -> None:
    await east(harness).run()
    bundle = resealed(await exported(harness), **changes)
    before = harness.versions()
    with pytest.raises(BevelError) as caught:
        await taken(harness, bundle)
    assert caught.value.code is Code.HANDOFF_REFUSED
    assert said in " ".join((caught.value.message, *caught.value.details))
    assert harness.versions() == before


@pytest.mark.parametrize(
    ("name", "source", "data", "said"),
    [
        ("handoff/other/alpha->beta", "besu-genesis", {"content": b"x"}, "does not need this material"),
        (GENESIS, "another", {"content": b"x"}, "comes from ConfigMap alpha/another"),
        (GENESIS, "besu-genesis", {"content": b"x", "more": b"y"}, "data that is not allowed in a handoff bundle"),
        (GENESIS, "besu-genesis", {"other": b"x"}, "has no key content"),
    ],
)
async def test_items_outside_the_allow_list_are_refused(
    harness: Any, name: str, source: str, data: dict[str, bytes], said: str
) -> None:
    await east(harness).run()
    item = Item.of(name, ObjectRef("v1", "ConfigMap", source, "alpha"), data)
    with pytest.raises(BevelError) as caught:
        await taken(harness, resealed(await exported(harness), items=(item,)))
    assert said in " ".join(caught.value.details)


async def test_bundles_add_to_one_another_and_the_later_one_counts(harness: Any) -> None:
    await east(harness).run()
    bundle = await exported(harness)
    genesis = next(item for item in bundle.items if item.handoff == GENESIS)
    other = Item.of(GENESIS, ObjectRef("v1", "ConfigMap", "besu-genesis", "alpha"), {"content": b"another"})
    later = bundle.created.replace(year=bundle.created.year + 1)
    await taken(harness, bundle)
    with pytest.raises(BevelError, match="genesis of a different ledger"):
        await taken(harness, resealed(bundle, created=later, items=(other,)))
    consent = RunOptions(allow_destructive=("genesis",))
    await taken(harness, resealed(bundle, created=later, items=(other,)), options=consent)
    assert (await taken(harness, bundle, options=consent)).changed == ()
    received = await read([harness.clusters["west"]], "supply")
    assert set(received.items) == {GENESIS, PEERS}
    assert received.items[GENESIS][1] == other != genesis


async def test_who_needs_nothing_is_told_so(harness: Any) -> None:
    west(harness)
    with pytest.raises(BevelError, match="alpha needs no material from you"):
        await make_bundle(harness.network, harness.plan, ["alpha"], parts=harness.parts)
    with pytest.raises(BevelError, match="You deploy beta yourself"):
        await make_bundle(harness.network, harness.plan, ["beta"], parts=harness.parts)
    with pytest.raises(BevelError, match="no organization gamma"):
        await make_bundle(harness.network, harness.plan, ["gamma"], parts=harness.parts)


async def test_what_was_taken_in_goes_with_the_data_only(harness: Any) -> None:
    await east(harness).run()
    await taken(harness, await exported(harness))
    await west(harness).run()
    await west(harness).run("destroy")
    assert await harness.clusters["west"].get(ref("supply")) is not None
    await west(harness).run()
    await west(harness).run("destroy", purge_data=True)
    assert await harness.clusters["west"].get(ref("supply")) is None


async def test_a_run_names_the_bundle_to_send_until_it_is_exported(harness: Any) -> None:
    for _ in range(2):
        events = await east(harness).run(waits_for_others=False)
        assert (events[-1].exit_code, events[-1].unsent) == (0, ("beta",))
    await exported(harness)
    assert (await east(harness).run(waits_for_others=False))[-1].unsent == ()


async def test_a_run_that_does_not_wait_ends_when_its_part_is_done(harness: Any) -> None:
    events = await west(harness).run(waits_for_others=False)
    assert (events[-1].outcome, events[-1].exit_code) == ("waiting", 8)
    assert [(wait.organizations, wait.source) for wait in events[-1].waits] == [(("alpha",), "bundle")]
    assert (outcomes(events)["west/beta"], outcomes(events)["west/beta/member"]) == ("ok", "skipped")
    assert (await read([harness.clusters["west"]], "supply")).open_work["beta"].waits == events[-1].waits

    await east(harness).run()
    await taken(harness, await exported(harness))
    assert (await west(harness).run(waits_for_others=False))[-1].exit_code == 0
    assert (await read([harness.clusters["west"]], "supply")).open_work == {}


def test_small_plan_has_the_expected_operators(harness: Any) -> None:
    plan = west(harness).plan
    assert {s.id for s in plan.steps if isinstance(s, HandoffStep) and s.crossing == "import"} == {GENESIS, PEERS}
    assert all(s.managed == (s.cluster == "west") for s in plan.steps if isinstance(s, ReleaseStep))

"""What a deployment publishes or announces for the other operators, and what it stores about its open work.

The tests take the place of the scheduler: they finish the steps of a real proposal one at a time.
"""

import asyncio
import contextlib
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.exchange.inbox import Inbox
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state import received_bundles
from bevel_tui.clusters.state.bundle_file import parse_bundle
from bevel_tui.operations.deploy.handoff.bundle_content import ReadyMaterial
from bevel_tui.operations.deploy.handoff.outbox import Outbox
from bevel_tui.operations.deploy.run.step_results import Progress
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import BUNDLE_PUBLISHED, BUNDLE_READY, BUNDLE_REJECTED
from bevel_tui.records.operator_waits import OpenWork, OperatorWait
from bevel_tui.system.tasks import run_tasks
from tests.clusters.exchange.memory_consortium import (
    ADDRESS,
    CERTIFICATES,
    DNS,
    ID,
    NOTARY,
    REPORTED,
    SERVICES,
    START,
    MemoryExchange,
    list_handoffs,
    make_bundle_of,
    make_source,
    sign,
)
from tests.operations.deploy.handoff.memory_operator import complete_steps, make_clusters, propose_founding

pytestmark = pytest.mark.looptime

DOORMAN, NMS = CERTIFICATES["beta"]
FOR_BETA = (DOORMAN, NMS, *REPORTED)
WAIT = OperatorWait(organizations=("beta",), subject="its certificates", source="bundle")


class Deployment:
    """Has the parts of `Run` and `RunContext` that an outbox uses."""

    def __init__(self, bundles="unsigned", ledger="corda", names=("alpha",), **options):
        self.proposal = propose_founding(ledger, names, bundles)
        self.network, self.plan = self.proposal.network, self.proposal.plan
        self.options = RunOptions(**options)
        self.exchange = MemoryExchange()
        own = list_own_clusters(self.network)
        self.clients = {name: cluster for name, cluster in make_clusters(self.network).items() if name in own}
        self.clusters = {name: cluster.access for name, cluster in self.clients.items()}
        self.restart()

    def restart(self):
        """Begin another run with the same clusters and exchange."""
        self.progress, self.notices = Progress(), []
        place = self.exchange if self.network.has_exchange else None
        self.tools = SimpleNamespace(inbox=Inbox(self.network, self.clients.values(), place))
        self.outbox = Outbox(self, self)

    def emit(self, notice):
        self.notices.append(notice)

    def emit_notices(self, notices):
        self.notices += [notice for notice in notices if notice not in self.notices]

    @contextlib.asynccontextmanager
    async def follow(self):
        async with run_tasks(self.outbox.follow()):
            await asyncio.sleep(2)
            yield

    async def finish(self, *step_ids):
        complete_steps(self.clients, self.plan, *step_ids)
        for step_id in step_ids:
            self.progress.record_result(step_id, Result("ok"))
        await asyncio.sleep(2)

    async def read_record(self):
        return await received_bundles.read(self.clients.values(), "trade")

    async def update_record(self, change):
        await received_bundles.update(self.clients["east"], "trade", change)

    def read_published(self, name="alpha"):
        return parse_bundle(self.exchange.files[f"{name}.{ID}.yaml"])

    def count_writes(self):
        return sum(len(cluster.writes) for cluster in self.clients.values())

    def list_notices(self):
        return [(notice.code, notice.text) for notice in self.notices]


@pytest.mark.parametrize(
    "settings", [{"bundles": "exchange", "repair": True}, {"names": ()}], ids=["a repair", "the only operator"]
)
async def test_a_run_that_has_nothing_to_tell_leaves_the_bundles_alone(settings):
    run = Deployment(**settings)
    run.progress.waits["step"] = WAIT
    await run.outbox.open()
    await asyncio.wait_for(run.outbox.follow(), 1)
    await run.outbox.close()
    assert (run.count_writes(), run.exchange.readings, run.tools.inbox.is_read) == (0, 0, False)


async def test_nothing_is_published_or_stored_before_the_preset_is_recorded():
    run = Deployment("exchange")
    run.progress.waits["step"] = WAIT
    async with run.follow():
        await run.finish(*FOR_BETA)
    await run.outbox.close()
    assert (run.count_writes(), run.exchange.files) == (0, {})


async def test_opening_adds_the_new_material_to_what_each_receiver_still_lacks():
    run = Deployment()
    run.proposal = replace(run.proposal, decisions={SERVICES: Decision("install", "it is new")})
    await run.update_record(lambda content: content.unexported.update(beta=["an earlier step"]))
    await run.outbox.open()
    record = await run.read_record()
    # beta's material was noted by a killed run, but its certificates are about to be created
    assert record.unexported["beta"] == ["an earlier step", DOORMAN, NMS]
    assert (record.unexported["gamma"], record.signed) == (sorted((*CERTIFICATES["gamma"], *REPORTED)), {})


async def test_each_round_is_announced_once_when_it_is_complete():
    run = Deployment()
    await run.outbox.open()
    async with run.follow():
        await run.finish(DOORMAN, *REPORTED)
        assert run.notices == []
        await run.finish(NMS)
        assert run.list_notices() == [(BUNDLE_READY, "Ready for beta: bevel-tui handoff export --for beta")]
        await run.outbox.open()
    await run.finish(*CERTIFICATES["gamma"])
    await run.outbox.close()
    assert run.list_notices()[1:] == [(BUNDLE_READY, "Ready for gamma: bevel-tui handoff export --for gamma")]


async def test_a_run_that_does_not_wait_announces_nothing_and_stores_its_waits_at_the_end():
    run = Deployment(waits_for_others=False)
    await run.outbox.open()
    run.progress.waits["step"] = WAIT
    async with run.follow():
        await run.finish(*FOR_BETA)
    assert (await run.read_record()).open_work == {}
    await run.outbox.close()
    assert (run.notices, (await run.read_record()).open_work["alpha"].waits) == ([], (WAIT,))


async def test_waits_are_stored_whenever_they_change():
    run = Deployment()
    await run.outbox.open()
    run.progress.waits["east/check"] = WAIT
    async with run.follow():
        assert (await run.read_record()).open_work["alpha"].waits == (WAIT,)
        writes = run.count_writes()
        await run.finish("east/alpha-ns")
        assert run.count_writes() == writes
        await run.finish("east/check")
        assert (await run.read_record()).open_work == {}


async def test_a_member_needs_a_bundle_as_soon_as_any_of_its_material_exists():
    run = Deployment()
    await run.update_record(lambda content: content.unexported.update(former=[DOORMAN]))
    await run.outbox.open()
    await run.finish(DOORMAN)
    await run.outbox.close()
    assert run.progress.unsent == (await run.read_record()).open_work["alpha"].unsent == ("beta",)


async def test_the_terms_count_as_deployed_once_even_if_no_bundle_gets_out():
    run = Deployment("signed")
    await run.outbox.open()
    record = await run.read_record()
    assert (record.signed["alpha"].revision, record.signed["alpha"].items) == (run.proposal.agreement.own, ())
    assert record.unexported.keys() == {"beta", "gamma"}

    writes = run.count_writes()
    run.restart()
    await run.outbox.open()
    assert run.count_writes() == writes


async def test_new_terms_replace_the_stored_ones_even_if_those_are_dated_ahead():
    run = Deployment("signed")
    await run.update_record(lambda content: content.add(sign(number=7, seconds=7200).select_for(["alpha"])))
    await run.outbox.open()
    statement = (await run.read_record()).signed["alpha"]
    assert (statement.revision, statement.created) == (run.proposal.agreement.own, START + timedelta(seconds=7201))


async def test_with_an_exchange_nothing_is_left_to_export():
    run = Deployment("exchange")
    await run.outbox.open()
    assert (await run.read_record()).unexported == {}

    def note_earlier_work(content):
        content.unexported["beta"] = [DOORMAN]
        content.open_work["alpha"] = OpenWork(unsent=("beta",))

    await run.update_record(note_earlier_work)
    await run.finish(DOORMAN)
    await run.outbox.close()
    record = await run.read_record()
    assert (record.unexported, record.open_work) == ({}, {})


async def test_material_is_published_when_its_step_has_finished_and_only_then():
    run = Deployment("exchange")
    await run.outbox.open()
    complete_steps(run.clients, run.plan, DOORMAN, NMS)
    async with run.follow():
        assert (run.read_published().items, run.read_published().done) == ((), ())
        await run.finish(DOORMAN, SERVICES)
        await run.finish("east/alpha-ns")

    bundle = run.read_published()
    assert (list_handoffs(bundle), bundle.done, run.exchange.authors) == ([DOORMAN], (SERVICES,), ["alpha", "alpha"])
    assert run.list_notices() == [(BUNDLE_PUBLISHED, "Published the bundle of alpha in the exchange.")]
    assert (await run.read_record()).signed["alpha"].digest == bundle.digest


async def test_steps_that_finish_together_are_published_together():
    run = Deployment("exchange")
    await run.outbox.open()
    async with run.follow():
        for step_id in REPORTED:
            run.progress.record_result(step_id, Result("ok"))
            await asyncio.sleep(0.2)
        await asyncio.sleep(1)
    assert (set(run.read_published().done), len(run.exchange.authors)) == (set(REPORTED), 2)


async def test_an_idle_run_only_looks_at_its_material_after_a_long_pause():
    run = Deployment("exchange", "indy", ("beta",))
    await run.outbox.open()
    async with run.follow():
        complete_steps(run.clients, run.plan, "west/address")
        await asyncio.sleep(10)
        assert run.read_published("beta").addresses == {}
        await asyncio.sleep(10)
        assert run.read_published("beta").addresses == {"west": ADDRESS}


async def test_a_handoff_is_read_once_and_stays_pending_while_its_source_is_missing():
    run = Deployment("exchange")
    await run.outbox.open()
    run.progress.record_result(NMS, Result("ok"))
    await run.finish(DOORMAN)
    async with run.follow():
        first = run.read_published()
        step = next(step for step in run.plan.steps if step.id == DOORMAN)
        run.clients["east"].put(make_source(run.plan, step, "changed by another hand"))
        await run.finish(DNS)
    assert (list_handoffs(first), run.read_published().items) == ([DOORMAN], first.items)


@pytest.mark.parametrize(("ledger", "name"), [("corda", "alpha"), ("indy", "beta")])
async def test_a_run_that_is_killed_before_its_steps_withdraws_nothing(ledger, name):
    run = Deployment("exchange", ledger, (name,))
    others = tuple(one.name for one in run.network.organizations if one.name != name)
    earlier = sign(make_bundle_of(ledger, name, others))
    run.exchange.put(name, earlier)
    await run.outbox.open()
    await run.outbox.close()
    assert run.exchange.authors == [name]  # because the earlier bundle lacks the network's record
    assert ReadyMaterial.of(run.read_published(name)) == ReadyMaterial.of(earlier)


async def test_newer_material_replaces_the_published_one():
    run = Deployment("exchange")
    run.exchange.put("alpha", sign(make_bundle_of(text="earlier"), done=()))
    await run.outbox.open()
    await run.finish(NMS, NOTARY)
    await run.outbox.close()

    now, earlier = (ReadyMaterial.of(make_bundle_of(text=text)).items for text in ("public", "earlier"))
    assert ReadyMaterial.of(run.read_published()) == ReadyMaterial(earlier | {NMS: now[NMS]}, {NOTARY})


async def test_only_the_changed_bundle_of_an_operators_organizations_is_published():
    run = Deployment("exchange", "indy", ("beta", "gamma"))
    await run.outbox.open()
    async with run.follow():
        await run.finish("south/address")
    assert run.exchange.authors == ["beta, gamma", "gamma"]


async def test_nothing_is_published_over_a_bundle_that_could_not_be_read():
    run = Deployment("exchange")
    run.exchange.put("alpha", sign(seconds=7200))
    run.exchange.is_down = True
    await run.outbox.open()
    run.exchange.is_down = False
    await run.outbox.close()
    assert set(run.read_published().done) == set(REPORTED)


async def test_an_exchange_that_stays_down_fails_the_end_of_the_run_after_its_waits_are_stored():
    run = Deployment("exchange", waits_for_others=False)
    await run.outbox.open()
    run.progress.waits["step"] = WAIT
    run.exchange.is_down = True
    async with run.follow():
        await run.finish(SERVICES)
    with pytest.raises(BevelError) as failure:
        await run.outbox.close()
    assert (failure.value.code, (await run.read_record()).open_work["alpha"].waits) == (
        Code.EXCHANGE_UNAVAILABLE,
        (WAIT,),
    )


@pytest.mark.parametrize("moment", ["during the steps", "at the end"])
async def test_rejected_files_are_reported_and_accepted_ones_are_stored(moment):
    run = Deployment("exchange")
    run.exchange.put("beta", sign(make_bundle_of("corda", "beta", ("alpha",))))
    run.exchange.put("gamma", None)
    await run.outbox.open()
    assert (await run.read_record()).signed.keys() == {"alpha", "beta"}

    if moment == "at the end":
        await run.outbox.close()
    else:
        async with run.follow():
            pass
    assert [notice.code for notice in run.notices] == [BUNDLE_REJECTED, BUNDLE_PUBLISHED]

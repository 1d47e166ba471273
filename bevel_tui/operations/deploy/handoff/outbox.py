"""Pass on what a deployment makes for other operators, as soon as it exists.

With an exchange, the run publishes its organizations' bundles. Each one starts from the published one, so that a run
which is killed halfway withdraws nothing. Without an exchange, the run says who needs a bundle, until one is exported.
"""

from __future__ import annotations

import asyncio
import contextlib
import time
from collections.abc import Collection

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.state.bundle_file import Bundle
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.operations.deploy.handoff.bundle_content import BundleSigner, NeededMaterial, ReadyMaterial, build_bundle
from bevel_tui.operations.deploy.handoff.bundle_export import read_addresses, read_item, read_signing_keys, share_record
from bevel_tui.operations.deploy.handoff.export_rounds import list_new_material, list_rounds
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.records.commands import next_command
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import BUNDLE_PUBLISHED, BUNDLE_READY, Notice
from bevel_tui.records.operator_waits import OpenWork, OperatorWait, merge_waits
from bevel_tui.text.enumerations import join_names

#: Steps tend to finish together, and the others should not wait for one push after another.
_COLLECT_SECONDS = 1.0
#: After a failure, the exchange is tried again at this interval, even if no other step finishes.
_RETRY_SECONDS = 15.0


class Outbox:
    """The sending side of one deployment. Call `open` once the preset is recorded, `follow` during the steps, and `close`."""

    def __init__(self, run: Run, ctx: RunContext) -> None:
        self._run = run
        self._ctx = ctx
        self._inbox = ctx.tools.inbox
        network = ctx.proposal.network
        others = [one.name for one in network.organizations if not one.managed]
        # A repair skips steps without looking at them, so it cannot tell what is done.
        senders = (
            ()
            if ctx.options.repair or not others
            else filter(ctx.proposal.attendance.is_present, ctx.proposal.attendance.homes)
        )
        self._needed = {name: NeededMaterial.find(network, ctx.plan, [name], others) for name in senders}
        self._ready = ReadyMaterial()
        self._signer: BundleSigner | None = None
        self._rounds: list[tuple[str, frozenset[str]]] = []
        self._recorded_waits: tuple[OperatorWait, ...] | None = None
        self._is_open = False

    async def open(self) -> None:
        """Note who will need a bundle, and store the bundles that were picked up. Raises ApiError or BevelError."""
        if not self._needed or self._is_open:
            return
        proposal = self._ctx.proposal
        network = proposal.network
        await self._inbox.read()
        if network.consortium is not None and proposal.agreement is not None:
            keys = await read_signing_keys(network, self._ctx.clusters, self._needed)
            self._signer = BundleSigner(network.consortium.id, proposal.agreement.own, keys)
        new_material = {} if network.has_exchange else list_new_material(proposal, self._inbox.received.unexported)

        def note_material(content: ReceivedContent) -> None:
            for name, step_ids in new_material.items():
                content.unexported[name] = sorted({*content.unexported.get(name, ()), *step_ids})

        await self._inbox.store(note_material)
        await self._record_statements()
        self._rounds = (
            [] if network.has_exchange else list_rounds(self._ctx.plan.steps, self._inbox.received.unexported)
        )
        self._is_open = True

    async def follow(self) -> None:
        """Publish or announce material whenever steps have finished. Runs until it is cancelled."""
        progress = self._ctx.progress
        while self._needed:
            count = len(progress.results)
            self._run.emit_notices(self._inbox.rejections)
            with contextlib.suppress(ApiError, BevelError):  # `close` reports a failure that lasts
                await self._record_waits()
                await self._deliver()
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_RETRY_SECONDS):
                    await progress.wait_for_results(count + 1)
            await asyncio.sleep(_COLLECT_SECONDS)

    async def close(self) -> None:
        """Publish the rest, and store what is left to do. Raises BevelError if the exchange cannot be used, or ApiError."""
        if not self._is_open:
            return
        self._run.emit_notices(self._inbox.rejections)
        try:
            await self._deliver()
        finally:
            await self._inbox.store(self._note_open_work)

    async def _record_waits(self) -> None:
        """Let `status` tell whom the run waits for. A run that does not wait is about to end anyway."""
        waits = merge_waits(self._ctx.progress.waits.values())
        if self._is_open and self._ctx.options.waits_for_others and waits != self._recorded_waits:
            await self._inbox.store(self._note_open_work)
            self._recorded_waits = waits

    async def _deliver(self) -> None:
        if not self._is_open:
            return
        if self._ctx.network.has_exchange:
            await self._publish()
        elif self._ctx.options.waits_for_others:
            self._announce_rounds()

    def _is_done(self, *step_ids: str) -> bool:
        return not self._ctx.progress.find_unfinished(step_ids)

    # ------------------------------------------------------------ with an exchange

    async def _publish(self) -> None:
        await self._inbox.require_exchange()
        await self._read_material()
        bundles = {name: self._build_bundle(name) for name in self._needed}
        published = self._inbox.published
        changed = {name: one for name, one in bundles.items() if not one.has_same_content(published.get(name))}
        if not changed:
            return
        await self._store_statements(changed.values())
        await self._inbox.publish(changed)
        text = f"Published the bundle of {join_names(list(changed))} in the exchange."
        self._run.emit_notices([Notice(text=text, code=BUNDLE_PUBLISHED)])

    async def _read_material(self) -> None:
        ctx = self._ctx
        for needed in self._needed.values():
            for step in needed.exports:
                is_due = step.id not in self._ready.items and self._is_done(step.id)
                if is_due and (item := await read_item(ctx.plan, ctx.clusters, step)):
                    self._ready.items[step.id] = item
            self._ready.done |= {step.id for step in (*needed.reported, *needed.past) if self._is_done(step.id)}
            self._ready.addresses |= await read_addresses(ctx.plan, ctx.clusters, needed)

    def _build_bundle(self, name: str) -> Bundle:
        published = self._inbox.published.get(name)
        earlier = ReadyMaterial() if published is None else ReadyMaterial.of(published)
        now = self._ready
        ready = ReadyMaterial(earlier.items | now.items, earlier.done | now.done, earlier.addresses | now.addresses)
        proposal = self._ctx.proposal
        bundle = build_bundle(proposal.network, self._needed[name], ready, share_record(proposal.new_record))
        statement = self._inbox.received.signed.get(name)
        after = statement.created if statement else None
        return bundle if self._signer is None else self._signer.sign(bundle, after=after)

    async def _record_statements(self) -> None:
        """Store the terms that this run deploys, so that they count as deployed even if no bundle gets out."""
        if self._signer is None:
            return
        stored = self._inbox.received.signed
        outdated = [
            name for name in self._needed if name not in stored or stored[name].revision != self._signer.revision
        ]
        await self._store_statements([self._build_bundle(name) for name in outdated])

    async def _store_statements(self, bundles: Collection[Bundle]) -> None:
        def add_statements(content: ReceivedContent) -> None:
            for bundle in bundles:
                content.add(bundle.select_for(bundle.senders))

        if bundles:
            await self._inbox.store(add_statements)

    # ------------------------------------------------------------ without one

    def _announce_rounds(self) -> None:
        complete = [one for one in self._rounds if self._is_done(*one[1])]
        self._rounds = [one for one in self._rounds if one not in complete]
        for name in sorted({name for name, _ in complete}):
            command = next_command(f"handoff export --for {name}").spell()
            self._ctx.emit(Notice(text=f"Ready for {name}: {command}", code=BUNDLE_READY))

    def _note_open_work(self, content: ReceivedContent) -> None:
        progress = self._ctx.progress
        if self._ctx.network.has_exchange:
            content.unexported.clear()
        receivers = {name for needed in self._needed.values() for name in needed.receivers}
        unexported = {name: step_ids for name, step_ids in content.unexported.items() if name in receivers}
        progress.unsent = tuple(sorted(name for name, ids in unexported.items() if any(map(self._is_done, ids))))
        work = OpenWork(time=time.time(), waits=merge_waits(progress.waits.values()), unsent=progress.unsent)
        for name in self._needed:
            if work.waits or work.unsent:
                content.open_work[name] = work
            else:
                content.open_work.pop(name, None)

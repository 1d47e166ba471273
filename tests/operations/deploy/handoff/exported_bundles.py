"""Bundles with the steps and the record that `handoff export` chooses, without clusters. Their items are placeholders."""

from __future__ import annotations

from bevel_tui.api.handoff import _build_plan
from bevel_tui.clusters.state.bundle_file import Item
from bevel_tui.network.changes.permanent_facts import resolve_network
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.handoff.bundle_content import NeededMaterial, ReadyMaterial, build_bundle
from bevel_tui.operations.deploy.handoff.bundle_export import is_record_needed, share_record


def export_bundle(network, stored_state, sender, receiver, *, is_done=lambda step: True):
    own = seen_by(network, [sender])
    state = stored_state.after(own)
    plan = _build_plan(own, state)
    needed = NeededMaterial.find(own, plan, [sender], [receiver])
    items = {
        step.id: Item.of(step.id, step.source, dict.fromkeys(step.keep or [step.key or step.source.name], b"{}"))
        for step in needed.exports
    }
    ready = ReadyMaterial(items, {step.id for step in (*needed.reported, *needed.past) if is_done(step)})
    memory = share_record(state) if is_record_needed(own, needed, state) else {}
    return build_bundle(resolve_network(own, state), needed, ready, memory)

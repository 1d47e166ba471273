"""Shorten a list of changes for the default output, so that it says each thing once. `-o wide` and JSON keep all of it."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.network.ledger.stop_rule import PAUSES
from bevel_tui.records.change_rows import ChangeRow
from bevel_tui.records.effects import Effect


def drop_shared_restarts(rows: Sequence[ChangeRow], effects: Sequence[Effect]) -> tuple[ChangeRow, ...]:
    """Remove the restarts that several rows have in common, if an effect announces the restarts anyway."""
    if not any(effect.code == "nodes-restart" for effect in effects):
        return tuple(rows)
    counts = Counter(row.restarts for row in rows if row.restarts)
    shared = {restarts for restarts, count in counts.items() if count > 1}
    return tuple(row.model_copy(update={"restarts": None}) if row.restarts in shared else row for row in rows)


def merge_effects(rows: Sequence[ChangeRow], effects: Sequence[Effect]) -> tuple[Effect, ...]:
    """Merge the deletions that rows already name, and add the pauses of single organizations to the restarts' line."""
    deleting_ids = {step_id for row in rows if row.data == "deleted" for step_id in row.steps}
    pauses = [effect for effect in effects if (effect.code, effect.kind) == (PAUSES, "note")]
    restarts = [effect for effect in effects if effect.code == "nodes-restart"]
    merged = []
    for effect in effects:
        if effect.code == "data-deleted" and effect.is_loss and effect.steps and deleting_ids.issuperset(effect.steps):
            sentence = "the run permanently deletes these keys and data"
            merged.append(Effect(kind="warning", reason=sentence, code=effect.code, is_loss=True))
        elif len(pauses) > 1 and restarts and effect is restarts[-1]:
            sentence = f"{effect.reason}; {len(pauses)} organizations each lose access while their own node restarts"
            merged.append(replace(effect, reason=sentence))
        elif len(pauses) < 2 or not restarts or effect not in pauses:
            merged.append(effect)
    return tuple(dict.fromkeys(merged))

"""Apply edits to the record of a network, as complete deployments would."""

from __future__ import annotations

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.history import RecordedState, of_data, to_data
from bevel_tui.network.load import parse_stored
from bevel_tui.network.save import dump_record
from tests.network.documents import build_network


def record_deployment(document, former=None):
    """Return the stored record after a complete deployment of a preset."""
    wanted = build_network(document)
    planned = RecordedState.of(wanted) if former is None else former.after(wanted)
    complete = planned.settle({}, "complete")
    return of_data(to_data(complete), parse_stored(dump_record(complete.applied), source="the inventory"))


def list_codes(recorded_state, document):
    return [effect.code for effect in list_effects(recorded_state, build_network(document))]

"""People leave the dashboard open for days, so everything that it keeps must level off."""

import gc
from dataclasses import replace
from types import FunctionType, ModuleType

from textual.app import App

from bevel_tui import api
from bevel_tui.operations.watch.container_logs import ContainerLogs
from bevel_tui.records.chain_reading import ChainKey, ChainReading
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.objects import Pod
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.table import Table, plain_cell
from bevel_tui.views.dashboard import changes
from tests.ui.dashboard.sample_snapshots import FakeWatch, healthy, scaled_to_zero
from tests.ui.snapshot import run_app

HOUR = 3600.0


def count_objects(*roots: object) -> int:
    """Count the objects that are reachable from the roots, without following classes, functions and modules."""
    seen = {}
    waiting = list(roots)
    while waiting:
        obj = waiting.pop()
        if id(obj) not in seen and not isinstance(obj, type | FunctionType | ModuleType):
            seen[id(obj)] = obj
            waiting += gc.get_referents(obj)
    return len(seen)


def rename_causes(diagnosis: Diagnosis, suffix: str) -> Diagnosis:
    """Add a warning about an object that has not been seen before, as a Deployment's pods would cause."""
    stranger = diagnosis.roots[0].model_copy(update={"name": f"pod-{suffix}", "severity": "warning"})
    return Diagnosis(findings=(*diagnosis.findings, stranger))


def test_days_of_outages_and_recoveries_do_not_grow_the_dashboards_data(monkeypatch):
    monkeypatch.setattr(changes, "_KEPT", 50)
    well, down = healthy(), scaled_to_zero("validator-1", "validator-2")
    well_diagnosis, down_diagnosis = api.diagnose(well), api.diagnose(down)
    now = well.taken
    source = SnapshotSource(FakeWatch(), clock=lambda: now)
    sizes = []
    for hour in range(4 * 24):
        now = well.taken + hour * HOUR
        source._store_snapshot(replace(down, taken=now), rename_causes(down_diagnosis, str(hour)))
        source.pulse.add_reading(ChainReading(ChainKey("besu-two-clusters"), now, "node", hour, hour))
        source._store_snapshot(replace(well, taken=now + 60), well_diagnosis)
        if hour % 24 == 23:
            sizes.append(count_objects(source))
    assert source.situations["besu-two-clusters"].outages[-1].start > now - HOUR
    assert sizes[0] < sizes[2] == sizes[3]


async def test_logs_of_replaced_pods_are_forgotten():
    class Client:
        async def find_logs(self, *place, **options):
            return ("panic",)

    failed = {"name": "node", "restartCount": 1, "state": {"terminated": {"exitCode": 1}}}
    logs = ContainerLogs()
    sizes = []
    for number in range(300):
        metadata = {"namespace": "net", "name": f"pod-{number}", "uid": str(number)}
        await logs.read(Client(), [Pod({"metadata": metadata, "status": {"containerStatuses": [failed]}})])
        sizes.append(count_objects(logs))
    assert logs.lines["net/pod-298/node"] == ("panic",)
    assert sizes[100] == sizes[-1]


async def test_a_table_does_not_keep_what_it_rendered_for_earlier_values():
    class TableApp(App):
        def compose(self):
            yield Table("CPU", id="table")

    async with run_app(TableApp(), (40, 10)) as pilot:
        table = pilot.app.query_one(Table)
        sizes = []
        for value in range(100, 200):
            table.fill([("peer0", (plain_cell(value),))])
            table.render_line(1)
            sizes.append(len(table._cell_render_cache))
        assert 0 < sizes[1] == sizes[-1]

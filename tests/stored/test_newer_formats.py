"""Data in a later format is refused as such, instead of being misread or called damaged."""

from __future__ import annotations

import json

import pyrage
import pytest

from bevel_tui.backup import backup_file
from bevel_tui.clusters.state.bundle_file import parse_bundle
from bevel_tui.diagnosis import snapshot_file
from bevel_tui.network.load import parse
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.recorded_state_loader import read_bundled_state
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.views.report import saved_runs
from tests.laws.cluster_model import ClusterModel
from tests.plan.decide.placement_models import make_network
from tests.stored.released_data import list_config_maps, read_release

NETWORK = "besu-two-clusters"


def assert_is_refused(read, subject, number):
    with pytest.raises(BevelError) as raised:
        read()
    error = raised.value
    assert (error.code, error.exit_code) == (Code.NEWER_FORMAT, ExitCode.USAGE)
    assert error.message == (
        f"{subject} was written by a newer version of bevel-tui. It has format {number}, and this version reads up to "
        f"format {number - 1}."
    )


@pytest.mark.parametrize(("index", "subject", "number"), [(0, "inventory", 2), (1, "founding record", 3)])
def test_records(index, subject, number):
    config_maps = list_config_maps("0.12.0", "besu")[0][:2]
    config_maps[index]["data"]["format"] = str(number)
    subject = f"The {subject} of network {NETWORK}"

    # Another network in the same cluster stays readable.
    histories = stored_records.group_records([*config_maps, *list_config_maps("0.12.0", "fabric")[0]])
    assert_is_refused(lambda: stored_records.load_last_preset(NETWORK, [histories[NETWORK]]), subject, number)
    other = stored_records.load_last_preset("fabric-two-clusters", [histories["fabric-two-clusters"]])
    assert other.platform.type == "fabric"


def test_inventory_of_a_stopped_network():
    founding = list_config_maps("0.12.0", "besu")[0][1]
    founding["data"]["stopped.format"] = "2"
    histories = [stored_records.make_history(None, founding)]
    subject = f"The inventory of network {NETWORK}"
    assert_is_refused(lambda: stored_records.load_last_preset(NETWORK, histories), subject, 2)


@pytest.mark.parametrize("command", ["deploy", "destroy"])
def test_one_cluster_with_a_newer_record_stops_a_run(command):
    network = make_network("e", "w")
    model = ClusterModel()
    model.deploy(network)
    ref = stored_records.founding_ref("pay")
    record = model.objects_in("w")[ref]
    model.objects_in("w")[ref] = {**record, "data": {**record["data"], "format": "3"}}
    assert_is_refused(lambda: model.propose(network, command).enforce(), "The founding record of network pay", 3)


def test_bundle():
    content = read_release("0.12.0")["bundles/besu.yaml"].replace(b"bevel-tui/v1", b"bevel-tui/v3")
    assert_is_refused(lambda: parse_bundle(content, "carrier.yaml"), "carrier.yaml", 3)


def test_recorded_state_in_a_bundle():
    network = parse(read_release("0.12.0")["presets/besu.yaml"].decode())
    subject = "The recorded state in the handoff bundle"
    assert_is_refused(lambda: read_bundled_state({"format": "3", "running.yaml": "new"}, network), subject, 3)


def test_snapshot(tmp_path):
    path = tmp_path / "snapshot.json"
    path.write_text('{"version": 2}')
    assert_is_refused(lambda: snapshot_file.load(path), f"The snapshot {path}", 2)


def test_journal(tmp_path):
    path = tmp_path / "events.jsonl"
    later_events = read_release("0.12.0")["journals/besu.jsonl"].partition(b"\n")[2]
    path.write_bytes(b'{"type": "run-started", "version": 2}\n' + later_events)
    assert_is_refused(lambda: list(saved_runs.events(path)), f"The journal {path}", 2)


def test_backup():
    identity = pyrage.x25519.Identity.generate()
    content = pyrage.encrypt(json.dumps({"backup": {"format": "bevel-tui/backup/v3"}}).encode(), [identity.to_public()])
    assert_is_refused(lambda: backup_file.unseal(content, [str(identity).encode()]), "The backup", 3)

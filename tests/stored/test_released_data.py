"""Whatever a release has stored opens whole, and the preset that it deployed is not an edit."""

from __future__ import annotations

import json

import pytest
import yaml

from bevel_tui.backup import backup_file
from bevel_tui.backup.decide.backup_source import read_saved_records
from bevel_tui.backup.decide.decide_restore import read_deployed_network
from bevel_tui.clusters.state.bundle_file import parse_bundle
from bevel_tui.diagnosis import snapshot_file
from bevel_tui.network.changes.history import of_data, to_data
from bevel_tui.network.load import parse
from bevel_tui.plan.changes import list_edited_fields
from bevel_tui.plan.observed import stored_records
from bevel_tui.records.network_record import founding_name
from bevel_tui.views.report import saved_runs
from bevel_tui.views.state import RunView
from tests.stored.released_data import RELEASES, list_config_maps, list_files, read_release

FIRST = "0.1.0"
NETWORKS = [
    (release, name)
    for release in RELEASES
    for name in ("besu", "fabric", "adopted-besu", "adopted-fabric")
    if release != FIRST or not name.startswith("adopted")
]


def read_preset(release, name):
    return parse(read_release(release)[f"presets/{name}.yaml"].decode())


def read_state(config_maps, network):
    history = stored_records.group_records(config_maps)[network]
    return stored_records.parse_founding(history.founding, network, history.inventory)


def list_lost_paths(stored, opened, path=""):
    """Return the paths of the stored values that are missing or different in `opened`, which may have further keys."""
    if isinstance(stored, dict) and isinstance(opened, dict):
        pairs = [(key, value, opened.get(key)) for key, value in stored.items()]
    elif isinstance(stored, list) and isinstance(opened, list) and len(stored) == len(opened):
        pairs = [("*", *pair) for pair in zip(stored, opened, strict=True)]
    else:
        return set() if stored == opened else {path}
    return {lost for key, before, after in pairs for lost in list_lost_paths(before, after, f"{path}/{key}")}


@pytest.mark.parametrize(("release", "name"), NETWORKS)
def test_records_keep_their_facts(release, name):
    network = read_preset(release, name).name
    for config_maps in list_config_maps(release, name):
        (data,) = (one["data"] for one in config_maps if one["metadata"]["name"] == founding_name(network))
        state = read_state(config_maps, network)
        assert state.founding.name == network
        assert state.joined.keys() == json.loads(data["organizations.json"]).keys()
        assert {"/".join(node): port for node, port in state.ports.items()} == json.loads(data["ports.json"])
        assert sorted(state.created) == json.loads(data.get("created.json", "[]"))
        assert state.stage == data.get("stage", "begun")
        if name.endswith("besu"):
            assert state.ledger.of_founder == int(data["validators"])
        else:
            for key, names in (("channels", state.ledger.participants), ("consenters", state.ledger.consenters)):
                assert {channel: list(each) for channel, each in names.items()} == json.loads(data[f"{key}.json"])
            assert state.ledger.is_presumed == data.keys().isdisjoint({"facts.json", "format"})
        assert to_data(of_data(to_data(state), state.applied)) == to_data(state)


@pytest.mark.parametrize(("release", "name"), NETWORKS)
def test_the_deployed_preset_is_not_an_edit(release, name):
    preset = read_preset(release, name)
    state = read_state(list_config_maps(release, name)[0], preset.name)
    wanted = state.after(preset)
    assert list_edited_fields(state.applied, wanted.applied) == []
    assert (wanted.joined, wanted.ports) == (state.joined, state.ports)


@pytest.mark.parametrize("release", RELEASES)
def test_journals_keep_every_event(release, tmp_path):
    journal = tmp_path / "events.jsonl"
    for content in list_files(release, "journals/"):
        journal.write_bytes(content)
        events = list(saved_runs.events(journal))
        stored = [json.loads(line) for line in content.splitlines()]
        assert list_lost_paths(stored, [event.model_dump(mode="json") for event in events]) == set()
        assert RunView.of(events).finished.outcome == "ok"


@pytest.mark.parametrize("release", RELEASES)
def test_snapshots_keep_every_value(release, tmp_path):
    path = tmp_path / "snapshot.json"
    for content in list_files(release, "snapshots/"):
        path.write_bytes(content)
        stored = json.loads(content)
        stored.pop("forecasts", None)  # a prediction, not an observation
        assert list_lost_paths(stored, snapshot_file.to_tree(snapshot_file.load(path))) == set()


@pytest.mark.parametrize("release", RELEASES)
def test_bundles_keep_their_items_and_digest(release):
    for content in list_files(release, "bundles/"):
        assert list_lost_paths(yaml.safe_load(content), parse_bundle(content).plain()) == set()


@pytest.mark.parametrize("release", [release for release in RELEASES if release != FIRST])
def test_backups_have_their_keys_and_records(release):
    for content in list_files(release, "backups/", ".age"):
        backup = backup_file.unseal(content, list_files(release, "backups/key.txt"))
        assert any(obj["kind"] == "Secret" and obj["data"] for obj in backup.objects)
        assert len(backup.volumes) == 1
        assert read_deployed_network(backup).name == backup.network
        assert backup.organization in stored_records.read_facts(read_saved_records(backup).founding).joined

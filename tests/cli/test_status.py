"""`bevel-tui status` on saved snapshots: states, numbers, exit codes."""

from __future__ import annotations

import json
from pathlib import Path

from click.testing import CliRunner, Result

from bevel_tui import api
from bevel_tui.cli import cli
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.snapshot import Snapshot
from tests.ui.dashboard import recorded


def status(*words: str) -> Result:
    return CliRunner().invoke(cli, ["status", *words], prog_name="bevel-tui")


def saved(snapshot: Snapshot, folder: Path) -> str:
    path = folder / "snapshot.json"
    api.save_snapshot(snapshot, path)
    return str(path)


def test_status_shows_every_organization_with_its_numbers(tmp_path: Path) -> None:
    done = status("--snapshot", saved(recorded.healthy(), tmp_path))
    assert done.exit_code == 0, done.output
    assert "Network besu-two-clusters (besu)" in done.output
    rows = {line.split()[0]: line for line in done.output.splitlines() if line.startswith("  ")}
    assert list(rows) == ["ORGANIZATION", "supplychain", "carrier"]
    assert rows["ORGANIZATION"].split() == ["ORGANIZATION", "CLUSTER", "STATE", "PODS", "BLOCK", "GATEWAY"]
    assert rows["supplychain"].split()[5] == "120"
    assert "✓ ok" in rows["carrier"]
    assert done.output.splitlines()[0].endswith("Healthy. No problems found.")


def test_wide_status_adds_gateways_releases_and_clusters(tmp_path: Path) -> None:
    path = saved(recorded.healthy(), tmp_path)
    short = status("--snapshot", path).output
    wide = status("--snapshot", path, "-o", "wide").output
    for words in ("(gateway)", "RELEASES", "CONNECTIONS", "Cluster east", "Kubernetes v"):
        assert (words in short, words in wide) == (False, True), words
    assert sum(len(line) // 80 + 1 for line in short.splitlines()) < 24


def test_status_counts_problems_and_ends_with_seven(tmp_path: Path) -> None:
    path = saved(recorded.image_gone(), tmp_path)
    done = status("--snapshot", path)
    assert done.exit_code == 7
    assert "The image hyperledger/besu:23.10.99 cannot be pulled because the registry does not have it." in done.output
    assert "bevel-tui diagnose" in done.output
    document = json.loads(status("--snapshot", path, "-o", "json").output)
    assert document["problems"] == 1
    assert document["network_states"] == {"besu-two-clusters": "degraded"}
    assert [cluster["state"] for cluster in document["clusters"]] == ["failed", "ok"]


def test_an_unreachable_cluster_is_not_ok(tmp_path: Path) -> None:
    done = status("--snapshot", saved(recorded.cluster_dead(), tmp_path))
    assert done.exit_code == 7
    assert "connection refused" in done.output


def test_no_problem_never_stands_beside_an_unknown_ledger(tmp_path: Path) -> None:
    path = saved(recorded.unasked(), tmp_path)
    for command in ("status", "diagnose"):
        done = CliRunner().invoke(cli, [command, "--snapshot", path])
        assert "Unknown" in done.output and "No problem" not in done.output


def test_status_of_an_unfinished_network_ends_with_resume(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(TextStream, "preset_option", "")  # an earlier command of this process may have set it
    done = status("--snapshot", saved(recorded.unfinished(), tmp_path))
    assert "Unfinished" in done.output.splitlines()[0]
    assert done.output.splitlines()[-1].endswith("bevel-tui deploy besu-two-clusters")

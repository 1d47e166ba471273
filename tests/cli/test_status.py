"""The output and exit code of `bevel-tui status` for saved snapshots."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from bevel_tui import api
from bevel_tui.cli import cli
from bevel_tui.records.snapshot import Snapshot
from tests.ui.dashboard import sample_snapshots


def run_status(*arguments: str) -> Result:
    return CliRunner().invoke(cli, ["status", *arguments], prog_name="bevel-tui")


def save_snapshot(snapshot: Snapshot, folder: Path) -> str:
    path = folder / "snapshot.json"
    api.save_snapshot(snapshot, path)
    return str(path)


def test_healthy_status_has_a_row_for_each_organization(tmp_path: Path) -> None:
    result = run_status("--snapshot", save_snapshot(sample_snapshots.healthy(), tmp_path))
    assert result.exit_code == 0, result.output
    verdict, board, *_ = result.output.split("\n\n")
    assert verdict == "✓ besu-two-clusters accepts transactions  Healthy · simulated · Besu · block 119"
    assert board.splitlines() == [
        "  CLUSTER  ORG          GATEWAY  DNS  VALIDATOR  MEMBER  CLIENTS",
        "  east     supplychain  ●        ●    ●●●●       ●       can write",
        "  west     carrier      ●        ●               ●       can write",
        "                                      4, needs 3",
    ]


def test_wide_status_adds_gateways_releases_and_clusters(tmp_path: Path) -> None:
    path = save_snapshot(sample_snapshots.healthy(), tmp_path)
    short = run_status("--snapshot", path).output
    wide = run_status("--snapshot", path, "-o", "wide").output
    for text in ("(gateway)", "PODS", "RELEASES", "BLOCK", "CONNECTIONS", "Cluster east", "Kubernetes v"):
        assert text in wide and text not in short, text


def test_default_status_fits_in_an_80_by_24_terminal(tmp_path: Path) -> None:
    output = run_status("--snapshot", save_snapshot(sample_snapshots.healthy(), tmp_path)).output
    rows_after_wrapping = sum(len(line) // 80 + 1 for line in output.splitlines())
    assert rows_after_wrapping < 24


def test_status_shows_a_problem_and_exits_with_code_7(tmp_path: Path) -> None:
    path = save_snapshot(sample_snapshots.with_missing_image(), tmp_path)
    result = run_status("--snapshot", path)
    assert result.exit_code == 7
    assert (
        "The image hyperledger/besu:23.10.99 cannot be pulled because the registry does not have it." in result.output
    )
    assert "\n\nFix  " in result.output and "bevel-tui diagnose" not in result.output


def test_json_status_has_the_problem_count_and_the_states(tmp_path: Path) -> None:
    path = save_snapshot(sample_snapshots.with_missing_image(), tmp_path)
    document = json.loads(run_status("--snapshot", path, "-o", "json").output)
    assert document["problems"] == 1
    assert document["network_states"] == {"besu-two-clusters": "degraded"}
    assert [cluster["state"] for cluster in document["clusters"]] == [
        "failed",
        "ok",
    ]  # the image is missing in the first


def test_status_reports_an_unreachable_cluster_and_exits_with_code_7(tmp_path: Path) -> None:
    result = run_status("--snapshot", save_snapshot(sample_snapshots.with_unreachable_cluster(), tmp_path))
    assert result.exit_code == 7
    assert "✗ 1  The API server for cluster west is not responding.\n" in result.output
    assert "connection refused" in run_status("--snapshot", str(tmp_path / "snapshot.json"), "-o", "wide").output


@pytest.mark.parametrize("command", ["status", "diagnose"])
def test_unknown_ledger_is_not_reported_as_free_of_problems(tmp_path: Path, command: str) -> None:
    path = save_snapshot(sample_snapshots.before_first_query(), tmp_path)
    result = CliRunner().invoke(cli, [command, "--snapshot", path])
    assert "Unknown" in result.output and "No problem" not in result.output


def test_status_of_an_unfinished_network_ends_with_the_command_to_resume(tmp_path: Path) -> None:
    result = run_status("--snapshot", save_snapshot(sample_snapshots.unfinished(), tmp_path))
    assert "Unfinished" in result.output.splitlines()[0]
    assert result.output.splitlines()[-2] == "To deploy a corrected preset: bevel-tui deploy FILE"
    assert result.output.splitlines()[-1].endswith("bevel-tui deploy besu-two-clusters")

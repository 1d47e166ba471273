"""`bevel-tui certificates` on saved snapshots: rows, periods, exit codes for cron jobs."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from bevel_tui import api
from bevel_tui.cli import cli
from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.certificate_facts import make_certificate_facts, make_snapshot


def certificates(folder: Path, snapshot: Snapshot, *words: str) -> Result:
    path = folder / "snapshot.json"
    api.save_snapshot(snapshot, path)
    return CliRunner().invoke(cli, ["certificates", "--snapshot", str(path), *words], prog_name="bevel-tui")


def test_rows_say_what_ends_when(tmp_path: Path) -> None:
    done = certificates(
        tmp_path,
        make_snapshot(
            make_certificate_facts("peer0-tls", "servercrt", 200),
            make_certificate_facts("orderer1-tls", "servercrt", 41),
        ),
    )
    assert done.exit_code == 0, done.output
    head, first, second, *_ = done.output.splitlines()
    assert head.split() == ["EXPIRES", "LEFT", "CLUSTER", "ORGANIZATION", "SECRET", "CERTIFICATE"]
    assert first.split() == ["2026-02-11", "41", "days", "east", "org", "org-net/orderer1-tls", "orderer1-tls"]
    assert "peer0-tls" in second


@pytest.mark.parametrize(
    ("words", "code"),
    [
        ((), 0),
        (("--exit-code",), 7),
        (("--exit-code", "--within", "40d"), 0),
        (("--exit-code", "--within", "6w"), 7),
        (("--within", "soon"), 2),
    ],
)
def test_exit_code_tells_whether_one_ends_within_the_period(tmp_path: Path, words: tuple[str, ...], code: int) -> None:
    done = certificates(tmp_path, make_snapshot(make_certificate_facts("orderer1-tls", "servercrt", 41)), *words)
    assert done.exit_code == code, done.output


def test_exit_code_tells_that_secrets_could_not_be_read(tmp_path: Path) -> None:
    blind = make_snapshot(make_certificate_facts("orderer1-tls", "servercrt", 200), unreadable={"Secret": "forbidden"})
    done = certificates(tmp_path, blind, "--exit-code")
    assert done.exit_code == 3
    assert any("Secrets" in line and "east" in line for line in done.output.splitlines())


def test_json_holds_what_ends_within_the_period(tmp_path: Path) -> None:
    snapshot = make_snapshot(
        make_certificate_facts("orderer1-tls", "servercrt", 41), make_certificate_facts("peer0-tls", "servercrt", 200)
    )
    document = json.loads(certificates(tmp_path, snapshot, "-o", "json", "--within", "90").output)
    assert [one["place"] for one in document["certificates"]] == ["org-net/orderer1-tls"]
    assert document["version"] == 1 and document["certificates"][0]["ends"] == "2026-02-11"

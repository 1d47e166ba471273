"""`bevel-tui diagnose`, `bundle` and `sandbox faults` as their users start them, without any cluster."""

from __future__ import annotations

import json
import tarfile
from pathlib import Path

import pytest
import yaml

from tests.marks import repeated

FIXTURES = Path(__file__).parents[1] / "diagnosis" / "fixtures"


@pytest.fixture
def write_snapshot(tmp_path: Path):
    """Return a function that writes the snapshot of a diagnosis fixture to a file and returns the file's path."""

    def write(name: str) -> str:
        fixture = yaml.safe_load((FIXTURES / f"{name}.yaml").read_text(encoding="utf-8"))
        path = tmp_path / "snapshot.json"
        path.write_text(json.dumps(fixture["snapshot"]))
        return str(path)

    return write


def test_problem_has_a_remedy_and_gives_exit_code_7(bevel, write_snapshot) -> None:
    process = bevel("diagnose", "--snapshot", write_snapshot("pod-crash/must"), NO_COLOR="1")
    assert process.returncode == 7, process.stderr
    assert "[POD-CRASH]" in process.stdout and "Affects  Pod node-0 in east/org" in process.stdout
    assert "Inspect  kubectl --context east -n org logs node-0 -c main --previous" in process.stdout
    assert "\x1b[" not in process.stdout  # NO_COLOR leaves no escape sequences


def test_warnings_alone_and_nothing_at_all_end_with_zero(bevel, write_snapshot) -> None:
    warned = bevel("diagnose", "--snapshot", write_snapshot("node-pressure/must"))
    assert warned.returncode == 0 and "! 1  " in warned.stdout
    well = bevel("diagnose", "--snapshot", write_snapshot("node-pressure/near"))
    assert well.returncode == 0 and well.stdout.startswith("No problems found.")


@pytest.mark.parametrize(
    ("owner", "said"), [(None, True), ("other", True), ("demo", False)], ids=["nothing", "a-neighbour", "its-own"]
)
def test_undeployed_network_gives_one_finding(bevel, tmp_path: Path, owner: str | None, said: bool) -> None:
    step = {"id": "east/gate", "kind": "release", "cluster": "east", "namespace": "gate", "release": "haproxy"}
    endpoint = {
        "id": "node.org",
        "cluster": "east",
        "organization": "org",
        "release": "node",
        "host": "node.east.example.test",
        "port": 443,
        "service": "node.org:8545",
    }
    check = {
        "id": "protocol",
        "cluster": "east",
        "target": "https://node.east.example.test",
        "status": "failed",
        "summary": "nobody answers",
        "vantage": "here",
    }
    release = {"namespace": "gate", "name": "haproxy", "revision": 1, "status": "deployed", "network": owner}
    cluster = {
        "cluster": "east",
        "now": 1767225600.0,
        "objects": {"Secret": []},
        "releases": [release] if owner else [],
    }
    taken = {
        "version": 1,
        "taken": 1767225600.0,
        "clusters": [cluster],
        "networks": [{"name": "demo", "steps": [step], "endpoints": [endpoint]}],
        "checks": [check],
    }
    (tmp_path / "snapshot.json").write_text(json.dumps(taken))
    done = bevel("diagnose", "--snapshot", str(tmp_path / "snapshot.json"))
    assert ("no part of network demo is installed" in done.stdout) is said, done.stdout + done.stderr
    assert ("NET-ANSWER" in done.stdout) is not said
    assert done.returncode == (0 if said else 7)


def test_programs_get_json_and_a_snapshot_can_be_kept(bevel, write_snapshot, tmp_path: Path) -> None:
    kept = tmp_path / "kept.json.gz"
    done = bevel("diagnose", "--snapshot", write_snapshot("vlt-sealed/must-2"), "-o", "json", "--save", str(kept))
    document = json.loads(done.stdout)
    assert document["roots"] == ["VLT-SEALED/east/org/Pod/node-0"]
    assert document["findings"][0]["doc"] == "docs/reference/diagnoses.md#vlt-sealed"
    assert kept.stat().st_mode & 0o077 == 0
    again = bevel("diagnose", "--snapshot", str(kept), "-o", "json")
    assert json.loads(again.stdout) == document


def test_no_cluster_that_answers_ends_with_three(bevel, write_snapshot) -> None:
    done = bevel("diagnose", "--snapshot", write_snapshot("api-down/must"))
    assert done.returncode == 3 and "API-DOWN" in done.stdout


@pytest.mark.parametrize(
    "text", [repeated(""), "[1, 2]", repeated('{"version": "x"}'), '{"version": 1, "taken": "x"}', repeated("\x00\x01")]
)
def test_what_is_no_snapshot_is_said_in_one_sentence(bevel, tmp_path: Path, text: str) -> None:
    path = tmp_path / "x.json"
    path.write_text(text)
    done = bevel("diagnose", "--snapshot", str(path))
    assert done.returncode == 2
    assert "snapshot-unreadable" in done.stderr and "Traceback" not in done.stderr


def test_a_bundle_of_a_saved_snapshot(bevel, write_snapshot, tmp_path: Path) -> None:
    target = tmp_path / "b.tar.gz"
    done = bevel("bundle", "--snapshot", write_snapshot("pod-crash/must"), "--to", str(target))
    assert done.returncode == 0 and done.stdout.strip() == str(target)
    with tarfile.open(target) as archive:
        assert "bevel-tui-bundle/clusters/east/logs/org_node-0_main.log" in archive.getnames()


def test_unknown_fault_is_refused_before_the_start(bevel) -> None:
    listed = bevel("sandbox", "faults")
    assert listed.returncode == 0 and len(listed.stdout.splitlines()) >= 30
    assert "image-missing" in listed.stdout and "POD-IMG-NOTFOUND" in listed.stdout
    wrong = bevel("sandbox", "up", "--fault", "nonsense")
    assert wrong.returncode == 2 and "[usage]" in wrong.stderr and "'nonsense'" in wrong.stderr


def test_removed_network_is_not_called_healthy(bevel, tmp_path: Path) -> None:
    step = {"id": "east/org/node", "kind": "release", "cluster": "east", "namespace": "org", "organization": "org"}
    step |= {"release": "node", "renders": ["StatefulSet/org/node", "ConfigMap/org/genesis"]}
    kept = {"metadata": {"name": "genesis", "namespace": "org"}}
    cluster = {
        "cluster": "east",
        "now": 1767225600.0,
        "objects": {"Secret": [], "ConfigMap": [kept], "StatefulSet": []},
    }
    networks = [{"name": "demo", "steps": [step]}]
    taken = {"version": 1, "taken": 1767225600.0, "clusters": [cluster], "networks": networks}
    (tmp_path / "snapshot.json").write_text(json.dumps(taken))
    done = bevel("diagnose", "--snapshot", str(tmp_path / "snapshot.json"))
    assert "Not deployed" in done.stdout and "No problem" not in done.stdout, done.stdout + done.stderr
    assert done.returncode == 0

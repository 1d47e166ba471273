"""The benchmark with real faults sends signals to processes, so it must never select others than those of its container."""

import runpy
from argparse import Namespace
from pathlib import Path

import pytest

BENCHMARK = runpy.run_path(str(Path(__file__).parents[1] / "benchmarks" / "real_faults.py"))


def list_selected_processes(container_id, tmp_path):
    """Run the selection on this machine, with a script that only records its result."""
    target = object.__new__(BENCHMARK["Target"])
    target.options = Namespace(on_node="sh -c {script}")
    pod = {"spec": {"nodeName": "n"}, "status": {"containerStatuses": [{"name": "peer", "containerID": container_id}]}}
    record = tmp_path / "pids"
    record.touch()
    target.run_beside(pod, "peer", f"echo $PIDS >{record}")
    return record.read_text().split()


@pytest.mark.parametrize("container_id", ["", "containerd://", "containerd://0"])
def test_a_container_without_a_full_id_is_refused(container_id, tmp_path):
    with pytest.raises(BENCHMARK["NotRunError"]):
        list_selected_processes(container_id, tmp_path)


def test_a_container_that_is_gone_selects_no_process(tmp_path):
    assert list_selected_processes(f"containerd://{'ab' * 32}", tmp_path) == []

"""A first deployment that a fault stops ends with its summary and the documented exit code, in every format."""

from __future__ import annotations

import pytest

from bevel_tui.records.errors import ExitCode
from tests.faults.first_runs import assert_failure_is_reported, start_clusters
from tests.marks import repeat_except
from tests.remedies.cases import CASES
from tests.virtual_clock import run_in_virtual_time

#: One fault for each exit code and each kind of summary: a refusal, a failed step, a timeout and a failed check.
ALWAYS = ("api-down", "denied", "no-storage-class", "no-memory", "mount-key", "pod-network-split")
FIRST_RUNS = {fault: case["first_run"] for fault, case in CASES.items() if "first_run" in case}


@pytest.mark.sandbox
@pytest.mark.parametrize("fault", repeat_except(FIRST_RUNS, *ALWAYS))
def test_first_deployment_ends_properly(tmp_path, fault):
    network, exit_code = FIRST_RUNS[fault]
    seconds = 60 if exit_code == ExitCode.TIMEOUT else 600

    async def deploy():
        async with start_clusters(tmp_path, network, fault) as user:
            return await user.deploy(f"--yes --timeout {seconds}")

    run = run_in_virtual_time(deploy())
    if exit_code == ExitCode.OK:
        assert run.code == ExitCode.OK, run.output
    else:
        assert_failure_is_reported(run, exit_code)

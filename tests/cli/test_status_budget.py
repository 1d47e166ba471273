"""How many lines `status` takes at 80 columns for the README's network."""

import asyncio
import math
import re
from pathlib import Path

import pytest

from bevel_tui.cli.output import text_stream
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.faults.first_runs import FirstUser
from tests.sequences.shell import Shell
from tests.virtual_clock import run_in_virtual_time

pytestmark = pytest.mark.sandbox

README = Path(__file__).parents[2] / "README.md"
CLUSTERS = ("east", "west", "north")
FAULTS = (
    "--context west -n carrier-net scale statefulset fabric-peernode-peer0 --replicas=0",
    "--context north -n bank-net set image statefulset fabric-orderernode-orderer-bank-1 fabric-orderer=other:1",
    "--context north -n bank-net scale statefulset fabric-orderernode-orderer-bank-1 --replicas=0",
)


def count_lines(output):
    return sum(max(1, math.ceil(len(line) / 80)) for line in output.splitlines())


def test_a_healthy_status_takes_9_lines_and_one_with_two_causes_20(tmp_path, monkeypatch):
    preset = tmp_path / "my-network.yaml"
    preset.write_text(re.search(r"```yaml\n(apiVersion.*?)```", README.read_text(), re.DOTALL)[1])

    async def break_network():
        specs = [ClusterSpec(name) for name in CLUSTERS]
        domains = [f"{name}.example.test" for name in CLUSTERS]
        async with serve(specs, speed=10, state_dir=tmp_path / "sandbox", domains=domains) as sandbox:
            assert (await FirstUser(sandbox, preset).deploy()).code == 0
            monkeypatch.setenv("KUBECONFIG", str(sandbox.kubeconfig))
            monkeypatch.setattr(text_stream, "measure_terminal", lambda _: 80)
            shell = Shell(asyncio.get_running_loop())
            healthy = await shell.run("bevel-tui status trade")
            for fault in FAULTS:
                assert (await shell.run(f"kubectl --cache-dir {tmp_path}/kubectl {fault}")).code == 0
            await asyncio.sleep(30)
            broken = await shell.run("bevel-tui status trade")
            monkeypatch.setenv("BEVEL_TUI_GATEWAY_CHARTS", str(tmp_path))
            return healthy.output, broken.output, (await shell.run(f"bevel-tui status {preset}")).output

    healthy, broken, without_charts = run_in_virtual_time(break_network())
    assert healthy.startswith("✓ trade accepts transactions") and count_lines(healthy) <= 9, healthy
    assert re.findall(r"^✗ (\d)", broken, re.MULTILINE) == ["1", "2"], broken
    assert count_lines(broken) <= 20 and "\n     bevel-tui deploy trade --repair\n" in broken, broken
    assert "scaled to 0 with kubectl, a moment ago." in broken and "Changed manually" not in broken, broken
    assert "would stop endorsement on channel orders" in " ".join(broken.split()), broken
    assert without_charts.endswith(" --repair\n"), without_charts
    assert re.search(r"north +bank .* ✗ \d +● +(can )?write", broken), broken

"""Follow "Set up a consortium" in the manual, and run the step of the example pipeline."""

import asyncio
import os
import re
import subprocess
from textwrap import dedent

import pytest
import yaml

from bevel_tui.cli.output import text_stream
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.consortium.operators import create_repository
from tests.deployed import SPEED
from tests.docs.pages import ROOT, list_commands
from tests.sequences.shell import Shell, environment
from tests.virtual_clock import in_virtual_time

PAGE = ROOT / "docs" / "partners.md"
PIPELINE = yaml.safe_load((ROOT / "examples" / "consortium-pipeline.yaml").read_text())
WALK = PAGE.read_text(encoding="utf-8").partition("### Set up a consortium")[2].partition("\n### ")[0]


def list_lines(start):
    return [command.text for command in list_commands(PAGE) if command.text.startswith(start) and command.text in WALK]


@in_virtual_time
async def test_two_operators_follow_the_manual(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    draft, agreement = (yaml.safe_load(dedent(text)) for text in re.findall(r"```yaml\n(.*?) *```", WALK, re.DOTALL))
    preset = tmp_path / "trade.yaml"
    preset.write_text(yaml.safe_dump(draft))
    specs = [ClusterSpec("maker-prod"), ClusterSpec("carrier-prod")]
    domains = [cluster["domain"] for cluster in draft["clusters"]]
    async with serve(specs, speed=SPEED, state_dir=tmp_path / "sandbox", domains=domains) as sandbox:
        with environment(KUBECONFIG=str(sandbox.kubeconfig)):
            shell = Shell(asyncio.get_running_loop())
            for organization, line in zip(draft["organizations"], list_lines("bevel-tui handoff key"), strict=True):
                with monkeypatch.context() as terminal:
                    terminal.setattr(text_stream, "measure_terminal", lambda _: 80)
                    result = await shell.run(line)
                assert result.code == 0, str(result)
                (entry,) = yaml.safe_load(result.output.partition("Created the signing key")[0])["organizations"]
                organization.update(entry)
            agreement["consortium"]["exchange"]["git"] = str(create_repository(tmp_path / "exchange.git"))
            preset.write_text(yaml.safe_dump(draft | agreement))

            turns = [[(await shell.run(line)).code for line in list_lines("bevel-tui deploy")] for _ in range(3)]
            assert (turns[0], turns[2]) == ([8, 8], [0, 0]), "\n".join(map(str, shell.log))

            for command, cluster in (
                ("deploy trade.yaml --context east=maker-prod --yes", "west"),
                ("status trade.yaml", "east"),
                ("diagnose trade.yaml --as carrier", "west"),
            ):
                forgetful = await shell.run(f"bevel-tui {command}")
                assert (forgetful.code, "--forget-cluster" in forgetful.output) == (3, False), str(forgetful)
                assert f"Cluster {cluster} has no `context` in the preset." in forgetful.output


@pytest.mark.parametrize(("exit_code", "expected"), [(0, 0), (8, 0), (5, 5)])
def test_the_pipeline_only_fails_if_its_own_part_does(tmp_path, exit_code, expected):
    step = PIPELINE["jobs"]["deploy"]["steps"][-1]
    program = tmp_path / "bevel-tui"
    program.write_text(f'#!/bin/sh\necho "bevel-tui $*"\ncat "$KUBECONFIG"\nexit {exit_code}\n')
    program.chmod(0o755)
    (tmp_path / "tmp").mkdir()
    variables = {name: f"value of {name}" for name in step["env"]}
    variables |= {"PATH": f"{tmp_path}:{os.environ['PATH']}", "TMPDIR": str(tmp_path / "tmp")}
    ended = subprocess.run(
        ["bash", "-e", "-c", step["run"]], env=variables, capture_output=True, text=True, check=False
    )
    command, kubeconfig, *_ = ended.stdout.splitlines()
    assert (ended.returncode, kubeconfig) == (expected, "value of KUBECONFIG_TEXT")
    assert f"{command} --no-wait" in list_lines("bevel-tui deploy")
    assert list((tmp_path / "tmp").iterdir()) == []

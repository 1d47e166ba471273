"""Follow the steps of a first deployment as written, and compare each command's output with the page's sample."""

from __future__ import annotations

import asyncio
import re
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.docs.pages import ROOT, Block, assert_is_printed, list_outputs, list_shell_blocks
from tests.sequences.shell import Shell
from tests.virtual_clock import in_virtual_time

PAGE = ROOT / "docs" / "deploy.md"


@pytest.mark.sandbox
@in_virtual_time
async def test_each_step_prints_what_the_page_shows(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    preset = tmp_path / "my-network.yaml"
    preset.write_text(re.search(r"```yaml\n(.*?)```", PAGE.read_text(), re.DOTALL)[1])
    clusters = api.load(str(preset)).clusters
    specs = [ClusterSpec(cluster.context) for cluster in clusters]
    samples = list(list_outputs(PAGE))
    outputs = {}
    async with serve(specs, state_dir=tmp_path / "sandbox", domains=[one.domain for one in clusters]) as sandbox:
        monkeypatch.setenv("KUBECONFIG", str(sandbox.kubeconfig))
        for block in sorted([*list_shell_blocks(PAGE), *samples], key=lambda block: block.line):
            if block in samples:
                verb = block.mark.removeprefix("output of ") or list(outputs)[-1]
                assert_is_printed(block, outputs[verb])
                continue
            verb = block.body.split()[1]
            options = " --offline" if verb == "doctor" else ""  # it would query this machine's resolvers
            monkeypatch.setenv("TERM", "xterm" if verb == "doctor" else "dumb")
            result = await Shell(asyncio.get_running_loop()).run(block.body.strip() + options, on_question=lambda: None)
            assert result.code == 0, result
            outputs[verb] = result.output
    assert list(outputs) == ["doctor", "deploy", "dns", "check", "backup"]
    assert len(samples) == 6


@pytest.mark.parametrize("output", ["a 2 s\nc", "c\na 2 s\nb", "a 2 s\nb\nd"])
def test_an_outdated_sample_is_detected(output: str) -> None:
    sample = Block(PAGE, 1, "", "a 1 min 5 s\nb\n...\nc\n")
    assert_is_printed(sample, "a   3.5 s b\nmore\nc")
    with pytest.raises(AssertionError):
        assert_is_printed(sample, output)

"""Run the preset and commands in docs/applications.md on a simulated cluster, then redeploy with changed code."""

from __future__ import annotations

import asyncio
import json
import os
import re
import shlex
import stat
import sys
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.cli import main
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.contracts import ContractCall
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.docs.pages import list_commands
from tests.offline.attempts import guard_environment
from tests.sandbox.conftest import start_sandbox

pytestmark = [pytest.mark.repeated, pytest.mark.sandbox]

PAGE = Path(__file__).parents[2] / "docs" / "applications.md"
REST = """
apiVersion: bevel-tui/v1
kind: Network
name: shop
gateway: {type: none}
probe: {pods: false}
clusters: [{name: east, context: east}]
organizations:
  - {name: supplychain, cluster: east, fabric: {orderers: 1}}
  - {name: carrier, cluster: east, fabric: {users: [{name: clerk}]}}
"""


def run_here(arguments: list[str]) -> object:
    with pytest.raises(SystemExit) as end:
        main(None, arguments)
    return end.value.code


async def type_command(line: str, capfd: pytest.CaptureFixture[str]) -> str:
    """Run a command. Deployments handle signals and need a subprocess; the rest run in-process, which is faster."""
    arguments = shlex.split(line)[1:]
    if "deploy" in arguments:
        environment = {**os.environ, **guard_environment()}
        process = await asyncio.create_subprocess_exec(sys.executable, "-m", "bevel_tui", *arguments, env=environment)
        code: object = await process.wait()
    else:
        code = await asyncio.to_thread(run_here, arguments)
    output = "".join(capfd.readouterr())
    assert code == 0, f"{line}\n{output}"
    return output


async def test_a_folder_is_deployed_called_and_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    source, preset = tmp_path / "assets", tmp_path / "net.yaml"
    monkeypatch.chdir(tmp_path)
    source.mkdir()
    (source / "go.mod").write_text("module assets\n")
    (source / "main.go").write_text("package main\n")
    indexes = source / "META-INF/statedb/couchdb/indexes"
    indexes.mkdir(parents=True)
    (indexes / "size.json").write_text('{"index": {"fields": ["size"]}}')
    (tmp_path / "price.txt").write_text("4711")
    preset.write_text(re.findall(r"```yaml\n(.*?)```", PAGE.read_text(), re.DOTALL)[0] + REST)
    async with start_sandbox(tmp_path, "east") as box:
        monkeypatch.setenv("KUBECONFIG", str(box.kubeconfig))
        outputs = [await type_command(command.text, capfd) for command in list_commands(PAGE) if command.mark == "test"]
        assert all("sandbox" in output.lower() for output in outputs[:4]), "each result says that no code ran"
        channels = box.world.ledger(Ledgers).channels
        assert channels["trade"].batch == {"timeout": "500ms", "max_message_count": 50}
        assert channels["audit"].batch == {}
        first = channels["trade"].committed["assets"]
        assert first == channels["audit"].committed["assets"]
        assert json.loads(first.collections)[0]["policy"] == "OR('supplychainMSP.member','carrierMSP.member')"
        assert stat.S_IMODE((tmp_path / "use/carrier-admin.key").stat().st_mode) == 0o600
        assert {path.stem for path in (tmp_path / "use").glob("*.json")} == {"carrier", "supplychain"}
        assert all(path.is_file() for path in (tmp_path / "use").iterdir())

        kubeconfig = str(box.kubeconfig)
        options = RunOptions(kubeconfig=kubeconfig, journal=False, check=False)
        network = api.load(str(preset))
        assert await api.changes(network, options) == []

        async def refuse(**fields: object) -> BevelError:
            call = ContractCall(**{"contract": "assets", "function": "Read", **fields})  # type: ignore[arg-type]
            with pytest.raises(BevelError) as refusal:
                await api.invoke_contract(network, call, kubeconfig=kubeconfig)
            return refusal.value

        height = channels["trade"].height
        for wrong in ({"contract": "asets"}, {"user": "nobody"}, {"channel": "other"}, {"endorsers": ("stranger",)}):
            assert (await refuse(**wrong)).code == Code.USAGE
        assert channels["trade"].height == height
        assert "ENDORSEMENT_POLICY_FAILURE" in (await refuse(endorsers=("carrier",))).message

        large = ContractCall(
            contract="assets", function="Put", arguments=("x" * 200_000,), organization="carrier", user="clerk"
        )
        result = await api.invoke_contract(network, large, kubeconfig=kubeconfig)
        assert (result.block, result.details["endorsers"]) == (height + 1, ("carrier", "supplychain"))
        assert (await api.invoke_contract(network, ContractCall(), kubeconfig=kubeconfig)).block == height + 2

        (source / "main.go").write_text("package main\n// changed\n")
        preset.write_text(preset.read_text().replace("500ms", "1s").replace("example.com/team", "example.com/old"))
        (deployment,) = (one.text for one in list_commands(PAGE) if "--registry" in one.text)
        # the edited batch is a change beyond the chaincode, so the run needs a confirmation
        output = await type_command(deployment.replace("my-network.yaml", f"{preset.name} --yes"), capfd)
        second = channels["audit"].committed["assets"]
        assert second.sequence == 2
        assert second.version != first.version
        assert re.search(rf"^version +{second.version}\nsequence +2$", output, re.MULTILINE)
        assert channels["trade"].batch["timeout"] == "1s"
        assert "example.com/team" in preset.read_text()
        assert "indexes" not in preset.read_text()

"""The preset and the commands of docs/chaincode.md on a simulated cluster, and a second deployment with changed code."""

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
from bevel_tui.clusters.options import RunOptions
from bevel_tui.platforms.fabric.simulated.ledgers import Ledgers
from bevel_tui.records.contracts import ContractCall, ContractSource
from bevel_tui.records.errors import BevelError, Code
from tests.docs.pages import commands
from tests.offline.attempts import guard_environment
from tests.sandbox.conftest import running

pytestmark = pytest.mark.sandbox

PAGE = Path(__file__).parents[2] / "docs" / "chaincode.md"
REST = """
apiVersion: bevel-tui/v1
kind: Network
name: shop
gateway: {type: none}
clusters: [{name: east, context: east}]
organizations:
  - {name: supplychain, cluster: east, fabric: {orderers: 1}}
  - {name: carrier, cluster: east, fabric: {users: [{name: clerk}]}}
"""


async def type_command(line: str, folder: Path, kubeconfig: Path) -> str:
    environment = {**os.environ, **guard_environment(), "KUBECONFIG": str(kubeconfig)}
    arguments = (sys.executable, "-m", "bevel_tui", *shlex.split(line)[1:])
    process = await asyncio.create_subprocess_exec(
        *arguments, cwd=folder, env=environment, stdout=asyncio.subprocess.PIPE, stderr=asyncio.subprocess.STDOUT
    )
    output = (await process.communicate())[0].decode()
    assert process.returncode == 0, f"{line}\n{output}"
    return output


async def test_a_folder_is_deployed_called_and_changed(tmp_path: Path) -> None:
    source, preset = tmp_path / "assets", tmp_path / "net.yaml"
    source.mkdir()
    (source / "go.mod").write_text("module assets\n")
    (source / "main.go").write_text("package main\n")
    (tmp_path / "price.txt").write_text("4711")
    preset.write_text(re.findall(r"```yaml\n(.*?)```", PAGE.read_text(), re.DOTALL)[0] + REST)
    async with running(tmp_path, "east") as box:
        outputs = [await type_command(command.text, tmp_path, box.kubeconfig) for command in commands(PAGE)]
        assert all("sandbox" in output for output in outputs[:4]), "each result says that no code ran"
        channels = box.world.ledger(Ledgers).channels
        assert channels["trade"].batch == {"timeout": "500ms", "max_message_count": 50}
        assert channels["audit"].batch == {}
        first = channels["trade"].committed["assets"]
        assert first == channels["audit"].committed["assets"]
        assert json.loads(first.collections)[0]["policy"] == "OR('supplychainMSP.member','carrierMSP.member')"
        assert stat.S_IMODE((tmp_path / "use/client/carrier-admin.key").stat().st_mode) == 0o600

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
        preset.write_text(preset.read_text().replace("500ms", "1s"))
        deployed = await api.deploy_contract(api.load(str(preset)), ContractSource(path=source), options)
        second = channels["audit"].committed["assets"]
        assert (second.sequence, deployed.details["sequence"], deployed.details["version"]) == (2, "2", second.version)
        assert second.version != first.version
        assert channels["trade"].batch["timeout"] == "1s"

"""A running Besu network in simulated clusters, from open to closed and narrower, by the commands of its operator."""

from __future__ import annotations

import asyncio
import json
import ssl
import stat
import subprocess
from pathlib import Path
from typing import Any

import aiohttp
import pytest

from bevel_tui import api
from bevel_tui.plan.build import build
from bevel_tui.views.deployment.endpoint_commands import call
from tests.cli.conftest import bevel  # noqa: F401 - a fixture
from tests.cli.preset_operator import Operator, Run, find_gateway_address, read_release_actions
from tests.cli.running_sandbox import kubeconfig, load_preset_document  # noqa: F401 - a fixture
from tests.platforms.ethereum.networks import call_gateway, with_open_defaults
from tests.sandbox.conftest import open_plan_runner  # noqa: F401 - a fixture

pytestmark = pytest.mark.sandbox

HOST = "validator-1rpc.east.example.test"


@pytest.mark.parametrize("is_open", [True, False], ids=["open", "closed"])
async def test_only_open_goquorum_nodes_obey_strangers(open_plan_runner: Any, is_open: bool) -> None:  # noqa: F811
    async with open_plan_runner("quorum-two-clusters") as run:
        public = run.network.model_copy(update={"access": "public"})
        run.plan = build(with_open_defaults(public) if is_open else public)
        await run.run()
        calls = [("admin_peers",), ("istanbul_propose", f"0x{'ab' * 20}", True), ("eth_sendTransaction", {})]
        assert ["result" in (await call_gateway(run, HOST, *call))[1] for call in calls] == [is_open] * 3
        assert "result" in (await call_gateway(run, HOST, "eth_blockNumber"))[1]


def check(operator: Operator, *arguments: str) -> tuple[int, set[str], set[str]]:
    """The exit code, the codes of problems, and the checks that passed."""
    done = operator("check", "--fail-on-exposure", "-o", "json", *arguments)
    results = json.loads(done.stdout)["results"]
    problems = {result["code"] for result in results if result["status"] in ("failed", "warning")}
    return done.returncode, problems, {result["id"] for result in results if result["status"] == "ok"}


def list_proposers(operator: Operator) -> set[str]:
    done = operator("ledger", "-o", "json")
    assert done.returncode == 0, done.stderr
    return {block["proposer"] for block in json.loads(done.stdout)["blocks"] if block["number"]}


async def ask_height(door: str, certificate: Path, token: str) -> int:
    """The HTTP status for a client with these files."""
    body = {"jsonrpc": "2.0", "id": 1, "method": "eth_blockNumber", "params": []}
    headers = {"Host": HOST, "Authorization": f"Bearer {token}"}
    tls = {"ssl": ssl.create_default_context(cafile=certificate), "server_hostname": HOST}
    async with (
        aiohttp.ClientSession() as session,
        session.post(f"https://{door}/", json=body, headers=headers, **tls) as answer,
    ):
        return answer.status


@pytest.mark.repeated
def test_an_open_network_is_closed_and_then_narrowed(bevel: Run, kubeconfig: str, tmp_path: Path) -> None:  # noqa: F811
    operator = Operator(bevel, kubeconfig, tmp_path, load_preset_document("besu-two-clusters"))
    operator.document["access"] = "public"
    founder, carrier = operator.document["organizations"]
    founder["besu"] = {"validators": 1, "members": 0}
    founder["exposure"] = carrier["exposure"] = "open"
    operator.deploy()
    del founder["exposure"], carrier["exposure"]
    assert operator.diff() == {}
    unchanged = operator("plan", "--diff", "--exit-code")
    assert (unchanged.returncode, "[exposure-admin-port]" in unchanged.stderr) == (0, True)
    public = {"exposure-chosen"}  # `access: public` stays throughout, and --fail-on-exposure reports it
    assert check(operator)[:2] == (
        5,
        {"exposure-admin-route", "exposure-admin-port", "exposure-secrets-token", *public},
    )

    closing = operator("close", "--yes", "-o", "jsonl")
    assert closing.returncode == 0, closing.stdout[-3000:] + closing.stderr
    releases = read_release_actions([json.loads(line) for line in closing.stdout.splitlines()])
    assert releases == {"validator-1": "upgrade", "member-carrier-1": "upgrade"}
    code, problems, passed = check(operator)
    assert (code, problems) == (5, public)
    assert passed >= {"exposure-route", "exposure-objects", "ledger-mesh"}

    token = "0f" * 32  # it looks like a private key
    (tmp_path / "token").write_text(token)
    operator.document["exposure"] = {"rpc": "token", "rpc_token": {"file": str(tmp_path / "token")}}
    assert token not in json.dumps(operator.deploy())
    code, problems, passed = check(operator, "--transaction")
    assert (code, problems) == (5, public)
    assert passed >= {"tls-handshake", "exposure-route", "ledger-transaction"}
    assert list_proposers(operator) == {"validator-1"}
    folder = tmp_path / "connection"
    assert operator("connect", "--folder", str(folder)).returncode == 0
    node = json.loads((folder / "ethereum.json").read_text())["nodes"][0]
    assert (node["rpc"], node["ws"]) == (f"https://{HOST}", "wss://validator-1ws.east.example.test")
    assert (folder / node["tokenFile"]).read_text() == token
    assert stat.S_IMODE((folder / node["tokenFile"]).stat().st_mode) == 0o600
    door = asyncio.run(find_gateway_address(kubeconfig, 443))
    assert [asyncio.run(ask_height(door, folder / node["caFile"], text)) for text in (token, "other")] == [200, 401]
    endpoint = next(one for one in api.endpoints(api.load(str(operator.path))) if one.url == node["rpc"])
    shown_line = call(endpoint, "besu", {endpoint.url: door})
    pasted = subprocess.run(["sh", "-c", shown_line], cwd=folder, capture_output=True, check=True)
    assert token not in shown_line and "result" in json.loads(pasted.stdout)

    operator.document["exposure"] = {"rpc": "none"}
    operator.deploy()
    code, problems, passed = check(operator, "--transaction")
    assert (code, problems) == (5, public)
    assert passed >= {"ledger-transaction", "ledger-mesh"}
    assert list_proposers(operator) == {"validator-1"}

"""The package's own client calls every tool of `bevel-tui mcp`, on simulated clusters and on a snapshot."""

import asyncio
import base64
import gzip
import json
import os
import subprocess
import sys
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
import yaml
from mcp import Client, StdioServerParameters

from bevel_tui import api
from bevel_tui.cli.assistant.evidence import LIMIT
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.sandbox.workloads.simulator import log_sink

TESTS = Path(__file__).parents[2]
NAMESPACE = "alpha-bes"
KEY_BODY = "MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgPlantedKeyBody"
PRIVATE_KEY = f"-----BEGIN PRIVATE KEY-----\n{KEY_BODY}\n-----END PRIVATE KEY-----\n"
KUBECONFIG = (
    "clusters: [{cluster: {server: 'https://k.test'}}]\ncontexts: []\nusers: [{user: {client-key: planted-kubeconfig}}]"
)


def encode(text):
    return base64.b64encode(text.encode()).decode()


#: all contain one of these, and no answer may
PLANTED = ("planted-", KEY_BODY, encode("planted-value"), encode(PRIVATE_KEY))
HELM_RECORD = base64.b64encode(gzip.compress(b'{"config": {"dbPassword": "planted-record"}}')).decode()


def build_objects():
    def build(kind, name, **fields):
        return {"apiVersion": "v1", "kind": kind, "metadata": {"name": name, "namespace": NAMESPACE}, **fields}

    container = {
        "name": "main",
        "image": "busybox",
        "command": ["sh", "-c", "login --db-password planted-script && use planted-value"],
        "args": ["--token", "planted-argument", "--password=planted-option", "--verbose"],
        "env": [{"name": "DB_PASS", "value": "planted-variable"}, {"name": "MODE", "value": "visible-mode"}],
    }
    files = {
        "values.yaml": "database:\n  password: planted-setting\n  host: visible-host\n",
        "password": "planted-entry",
        "tls.pem": PRIVATE_KEY,
        "encoded": encode(PRIVATE_KEY),
        "config": KUBECONFIG,
        "note": "use planted-value or planted-member",
    }
    record = build("ConfigMap", "record", data={"release": HELM_RECORD})
    record["metadata"]["labels"] = {"owner": "helm"}
    return [
        build("Secret", "app", data={"anything": encode("planted-value"), "json": encode('{"a": "planted-member"}')}),
        build("ConfigMap", "app", data=files),
        record,
        build("Pod", "app", spec={"containers": [container], "nodeSelector": {"no": "node"}}),
    ]


@asynccontextmanager
async def connect(*arguments):
    server = StdioServerParameters(
        command=sys.executable, args=["-m", "bevel_tui", "mcp", *arguments], env=dict(os.environ)
    )
    async with Client(server) as client:
        yield client


async def ask(client, tool, **arguments):
    result = await client.call_tool(tool, arguments)
    assert not result.is_error, result.content
    whole = result.model_dump_json()
    assert [value for value in (*PLANTED, HELM_RECORD) if value in whole] == [], whole
    return result.structured_content


async def read(client, tool, **arguments):
    return "\n".join((await ask(client, tool, **arguments))["untrusted_data"])


async def count_own_writes(cluster):
    return (await cluster.request("GET", "/bevel-tui/metrics"))["writes_by_user"]["kubernetes-admin"]


@pytest.mark.sandbox
async def test_every_tool_answers_without_secrets_or_writes(tmp_path):
    network = api.load(str(TESTS / "faults" / "tiny.yaml"))
    async with serve([ClusterSpec("bevel-east")], speed=100, state_dir=tmp_path / "state") as running:
        kubeconfig = str(running.kubeconfig)
        events = [
            event
            async for event in api.deploy(network, api.RunOptions(kubeconfig=kubeconfig, journal=False, check=False))
        ]
        assert events[-1].exit_code == 0
        async with await KubeClient.connect("bevel-east", kubeconfig) as cluster:
            for obj in build_objects():
                await cluster.create(obj)
            log = [
                *(f"line {'x' * (number % 300)} {'y' * 50}" for number in range(600)),
                *(f"12:00:{second:02} retrying" for second in range(30)),
                "login with planted-value failed",
                "password=planted-log",
                *PRIVATE_KEY.splitlines(),
            ]
            await log_sink(cluster)(NAMESPACE, "app", "main", log, restart=False, end=False)
            writes = await count_own_writes(cluster)
            async with connect("--kubeconfig", kubeconfig) as client:
                await call_every_tool(client)
            command = ("-m", "bevel_tui", "diagnose", "-o", "prompt", "--kubeconfig", kubeconfig)
            process = await asyncio.create_subprocess_exec(sys.executable, *command, stdout=asyncio.subprocess.PIPE)
            assert "| network tiny (besu)" in (await process.communicate())[0].decode()
            assert await count_own_writes(cluster) == writes


async def call_every_tool(client):
    tools = (await client.list_tools()).tools
    assert len(tools) == 8
    assert all(tool.annotations.read_only_hint and tool.output_schema and tool.description for tool in tools)
    here = {"cluster": "east", "namespace": NAMESPACE}

    assert "network tiny" in await read(client, "diagnose")
    assert f"release east/{NAMESPACE}/validator-1" in await read(client, "network")
    assert "protocol" in await read(client, "checks")
    assert "StatefulSet" in await read(client, "changes", cluster="east")
    assert f"Pod {NAMESPACE}/app" in await read(client, "events", **here, name="app")
    assert f"{NAMESPACE}/app" in await read(client, "list_objects", cluster="east", kind="secrets")

    pod = yaml.safe_load(await read(client, "get_object", **here, kind="Pod", name="app"))
    assert pod["spec"]["containers"][0]["env"][1]["value"] == "visible-mode"
    assert "--verbose" in pod["spec"]["containers"][0]["args"]
    assert "visible-host" in await read(client, "get_object", **here, kind="ConfigMap", name="app")
    assert "anything" in await read(client, "get_object", **here, kind="Secret", name="app")
    await read(client, "get_object", **here, kind="ConfigMap", name="record")
    record = yaml.safe_load(
        await read(client, "get_object", **here, kind="Secret", name="sh.helm.release.v1.validator-1.v1")
    )
    assert record["data"] == {"release": "******"}

    folded = await ask(client, "logs", **here, pod="app", contains="RETRYING")
    assert (folded["untrusted_data"], folded["is_cut"]) == (["12:00:29 retrying (after 29 similar lines)"], False)
    assert await read(client, "logs", **here, pod="app", contains="planted-v") == ""
    long_log = await ask(client, "logs", **here, pod="app", lines=5000)
    assert long_log["is_cut"] and len("\n".join(long_log["untrusted_data"])) <= LIMIT
    assert "login with ****** failed" in long_log["untrusted_data"]

    for tool, arguments in (
        ("get_object", {**here, "kind": "ConfigMap", "name": "../secrets/app"}),
        ("get_object", {**here, "kind": "Widget", "name": "app"}),
        ("list_objects", {"cluster": "north", "kind": "Pod"}),
        ("logs", {**here, "pod": "app", "container": "other"}),
    ):
        refusal = await client.call_tool(tool, arguments)
        assert refusal.is_error and "[usage]" in refusal.content[0].text


async def test_a_saved_snapshot_answers_every_tool(tmp_path):
    fixture = yaml.safe_load((TESTS / "diagnosis" / "fixtures" / "pod-crash" / "must.yaml").read_text(encoding="utf-8"))
    logs = fixture["snapshot"]["clusters"][0]["logs"]
    logs["org/node-0/main"].append("password=planted-log")
    (tmp_path / "now.json").write_text(json.dumps(fixture["snapshot"]))
    here = {"cluster": "east", "namespace": "org"}
    async with connect("--snapshot", str(tmp_path / "now.json")) as client:
        assert "POD-CRASH" in await read(client, "diagnose")
        assert "cluster east" in await read(client, "network")
        assert "org/node-0 failed" in await read(client, "list_objects", **here, kind="pods")
        assert "restartCount" in await read(client, "get_object", **here, kind="Pod", name="node-0")
        assert "password=******" in await read(client, "logs", **here, pod="node-0")
        for tool, arguments in (("events", here), ("changes", {"cluster": "east"}), ("checks", {})):
            assert (await ask(client, tool, **arguments))["note"]
        assert (await ask(client, "list_objects", **here, kind="pods", contains="other"))["note"].startswith(
            "No results."
        )
        assert (await ask(client, "list_objects", **here, kind="CronJob"))["note"].startswith("Not recorded")
        whole, rest = [(await ask(client, "diagnose", skip=skip))["untrusted_data"] for skip in (0, 2)]
        assert rest == whole[2:] != []


def test_a_missing_package_is_a_usage_error():
    program = "import sys; sys.modules['mcp'] = None; from bevel_tui.launch import main; main()"
    done = subprocess.run([sys.executable, "-c", program, "mcp"], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (2, "")
    assert "[mcp]" in done.stderr

"""One preset for several environments: no command mixes the file's domain with another environment's clusters."""

from __future__ import annotations

import json
import os
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from tests import preloaded
from tests.cli.command_tree import COMMANDS
from tests.cli.running_sandbox import kubeconfig  # noqa: F401 - a fixture
from tests.marks import repeated

PRODUCTION, STAGING = "prod.example.test", "east.example.test"
PRESET = f"""
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform: {{type: besu, block_period: 2}}
gateway: {{type: haproxy}}
pods: {{size: small}}
probe: {{retry: 15, pods: false}}
clusters: [{{name: east, context: production, domain: {PRODUCTION}}}]
organizations: [{{name: bank, cluster: east, besu: {{validators: 1, members: 0}}}}]
"""
#: these describe or operate the network as its clusters have recorded it
USE_RECORDS = {
    *("backup", "bundle", "certificates", "check", "connect", "contract invoke", "contract query", "dashboard"),
    *("destroy", "diagnose", "dns", "history", "ledger", "mcp", "renew", "rollback", "status"),
}
#: these write the file's own settings for others to use, so they refuse a domain that the clusters contradict
REFUSE = {"export", "handoff export"}
#: these deploy the file, or prepare its deployment, and the rules for changes apply
USE_FILE = {
    "",
    "close",
    "contract deploy",
    "deploy",
    "doctor",
    "handoff import",
    "handoff key",
    "handoff show",
    "images",
    "plan",
}


def test_every_command_with_a_preset_has_a_source_of_truth():
    names = {
        name.removeprefix("bevel-tui").strip()
        for name, command in COMMANDS.items()
        if any(parameter.name == "domains" for parameter in command.params)
    }
    assert names == USE_RECORDS | REFUSE | USE_FILE


def test_repeated_preset_is_a_usage_error(bevel):
    result = bevel("plan", "--preset", "besu-haproxy", "--preset", "besu-two-clusters")
    assert (result.returncode, result.stdout) == (2, "")


@pytest.fixture(scope="module")
def preset(kubeconfig, tmp_path_factory) -> Path:  # noqa: F811
    """Production's preset, after it has been deployed to staging."""
    path = tmp_path_factory.mktemp("environments") / "trade.yaml"
    path.write_text(PRESET)
    arguments = ("deploy", str(path), "--context", "bevel-east", "--domain", f"east={STAGING}", "--yes")
    result = preloaded.run(arguments, {**os.environ, "KUBECONFIG": kubeconfig}, 200)
    assert result.returncode == 0, result.stderr
    return path


@pytest.fixture
def in_staging(bevel, kubeconfig, preset):  # noqa: F811
    return lambda *arguments: bevel(
        *arguments, "--preset", str(preset), "--context", "bevel-east", KUBECONFIG=kubeconfig
    )


@pytest.mark.sandbox
@pytest.mark.parametrize(
    "command",
    [
        "dns -o route53",
        "connect -o text",
        repeated("check -o json"),
        repeated("status -o json"),
        repeated("diagnose -o json"),
        repeated("certificates -o json"),
        repeated("ledger -o json"),
        repeated("renew --dry-run"),
    ],
)
def test_command_describes_the_deployed_network(in_staging, command):
    result = in_staging(*command.split())
    assert result.returncode == 0, result.stderr
    assert PRODUCTION not in result.stdout
    assert "differs from the deployed preset" in result.stderr


@pytest.mark.sandbox
@pytest.mark.parametrize("command", ["export --format network-yaml", repeated("handoff export --for other")])
def test_command_refuses_to_write_the_other_domain(in_staging, command):
    result = in_staging(*command.split())
    assert (result.returncode, result.stdout) == (2, "")
    assert f"--domain east={STAGING}" in result.stderr


@pytest.mark.sandbox
async def test_api_uses_the_deployed_domain(preset, kubeconfig):  # noqa: F811
    network = api.load(str(preset), contexts=["bevel-east"])
    options = RunOptions(kubeconfig=kubeconfig, journal=False)
    assert [state.domain for state in await api.domains(network, options)] == [STAGING]
    (facts,) = (await api.snapshot([network], kubeconfig=kubeconfig)).networks
    assert facts.domains == {"east": STAGING}
    events = [event async for event in api.check(network, options)]
    assert PRODUCTION not in json.dumps(
        [event.model_dump(mode="json") for event in events if event.type == "check-done"]
    )
    assert events[-1].exit_code == 0

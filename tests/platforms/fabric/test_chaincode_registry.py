"""A login for pulling images is a chaincode's registry only if an image can be pushed there."""

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.network import load, rules, shipped
from bevel_tui.plan.build import refuse_new_network
from bevel_tui.platforms.fabric.names import chaincodes
from bevel_tui.records.contracts import ContractSource
from bevel_tui.records.errors import BevelError, Code

PRESET = shipped.read("fabric-laptop").decode()
LOCAL = "127.0.0.1:20001"


def log_in(server, preset=PRESET):
    return load.parse(f"{preset}registry: {{server: '{server}', username: {{env: U}}, password: {{env: P}}}}")


@pytest.fixture
def source(tmp_path):
    (tmp_path / "Dockerfile").write_text("FROM scratch\n")
    return ContractSource(path=tmp_path, name="bonds")


@pytest.mark.parametrize("server", ["docker.io", "https://index.docker.io/v1/", "ghcr.io", "europe-docker.pkg.dev"])
def test_a_login_for_a_shared_registry_is_no_destination(server, source):
    (chaincode,) = chaincodes(api.add_contract(log_in(server), replace(source, default_registry=LOCAL)))
    assert chaincode.registry == LOCAL
    with pytest.raises(BevelError) as caught:
        api.add_contract(log_in(server), source)
    assert caught.value.code == Code.USAGE


@pytest.mark.parametrize(("server", "option"), [("registry.example.com", ""), ("docker.io", "docker.io/ann")])
def test_the_users_registry_wins_over_the_local_one(server, option, source):
    (chaincode,) = chaincodes(
        api.add_contract(log_in(server), replace(source, registry=option, default_registry=LOCAL))
    )
    assert chaincode.registry == (option or server)


def test_a_new_network_needs_an_account_for_its_chaincode():
    preset = PRESET.replace("  channels:", "  chaincodes: [{name: bonds, source: ./bonds}]\n  channels:")
    refuse_new_network(log_in("quay.io/ann", preset))
    network = log_in("quay.io", preset)
    with pytest.raises(BevelError) as caught:
        refuse_new_network(network)
    assert caught.value.code == Code.PRESET_INVALID


@pytest.mark.parametrize(
    ("server", "codes"), [("https://index.docker.io/v1/", []), ("hub.docker.com", ["registry-docker-hub"])]
)
def test_docker_hub_needs_no_mirror(server, codes):
    assert [problem.code for problem in rules.problems(log_in(server)) if problem.path[0] == "registry"] == codes

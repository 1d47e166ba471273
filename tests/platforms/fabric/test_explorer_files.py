"""The files for Hyperledger Explorer have the fields that Explorer 2.0 reads."""

import json

from bevel_tui import api
from bevel_tui.platforms.fabric.explorer.hyperledger_explorer_files import PROFILE, build_explorer_files
from bevel_tui.platforms.fabric.steps.release_builder import FabricView


def build_files(preset, index, key="KEY"):
    network = api.load(preset)
    organization = network.organizations[index]
    files = build_explorer_files(FabricView(network), organization, certificate="CERT", key=key, tls_roots="ROOTS")
    return {name: json.loads(text) for name, text in files.items()}


def test_the_profile_has_the_users_key_and_no_ca():
    profile = build_files("fabric-three-clusters", 1)[PROFILE]
    organization = profile["organizations"][profile["client"]["organization"]]
    assert organization["mspid"] == profile["client"]["organization"]
    assert (organization["signedCert"], organization["adminPrivateKey"]) == ({"pem": "CERT"}, {"pem": "KEY"})
    assert "certificateAuthorities" not in profile
    assert profile["client"]["tlsEnable"] is True


def test_the_profile_leads_to_the_organizations_own_peers():
    profile = build_files("fabric-three-clusters", 1)[PROFILE]
    (host,) = profile["peers"]
    assert host.startswith("peer0.carrier-net.")
    assert profile["peers"][host] == {"url": f"grpcs://{host}:443", "tlsCACerts": {"pem": "ROOTS"}}
    assert [list(channel["peers"]) for channel in profile["channels"].values()] == [[host]]


def test_the_configuration_names_the_profile():
    (entry,) = build_files("fabric-three-clusters", 1)["config.json"]["network-configs"].values()
    assert entry["profile"] == f"./connection-profile/{PROFILE}"


def test_the_login_password_changes_only_with_the_key():
    passwords = []
    for key in ("KEY", "KEY", "OTHER KEY"):
        client = build_files("fabric-three-clusters", 1, key)[PROFILE]["client"]
        assert client["enableAuthentication"] is True
        passwords.append(client["adminCredential"]["password"])
    assert passwords[0] == passwords[1] != passwords[2]


def test_an_organization_without_peers_gets_no_files():
    assert build_files("fabric-test-network", 0) == {}

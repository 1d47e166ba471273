"""A file of another tool is named as such, instead of being checked against the schema."""

import json
import tomllib
from pathlib import Path

import pytest

from bevel_tui.interop.network_yaml.read import read_network_yaml
from bevel_tui.network import foreign_files, load
from bevel_tui.records.errors import BevelError, Code

FORMATS = tomllib.loads(Path(foreign_files.__file__).with_suffix(".toml").read_text("utf-8"))
EXAMPLES = {
    "configtx": "---\nChannel: &defaults {Policies: {}}\nProfiles:\n  Trade:\n    <<: *defaults\n",
    "crypto-config": "PeerOrgs:\n  - {Name: Mill, Domain: mill.example}\n",
    "fablo": '{"global": {"tls": true}, "orgs": []}',
    "genesis": '{\n\t"config": {\n\t\t"chainId": 7\n\t},\n\t"gasLimit": "0xffff"\n}',
    "besu-operator": '{"genesis": {}, "blockchain": {"nodes": {"count": 4}}}',
    "organization-definition": '{"mod_policy": "Admins", "policies": {}, "values": {"MSP": {}}}',
    "connection-profile": "name: mill\norganizations: {}\npeers: {}\n",
    "fabric-node": "General: {ListenPort: 7050}\nFileLedger: {}\n",
    "manifest": "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: mill}\n",
    "kubeconfig": "apiVersion: v1\nkind: Config\nclusters: []\ncontexts: []\n",
    "compose": "services: {peer: {image: peer}}\n",
}


@pytest.mark.parametrize("name", [name for name in FORMATS if "keys" in FORMATS[name]])
@pytest.mark.parametrize(("read", "code"), [(load.parse, Code.PRESET_INVALID), (read_network_yaml, Code.NETWORK_YAML)])
def test_a_format_is_recognized_by_its_content(name, read, code):
    with pytest.raises(BevelError) as caught:
        read(EXAMPLES[name], source="input")
    error = caught.value
    assert (error.code, error.message, error.details) == (code, FORMATS[name]["message"].format(file="input"), ())


@pytest.mark.parametrize("start", ["apiVersion: bevel-tui/v1", "platform: {type: fabric}"])
def test_a_preset_with_another_tools_key_gets_schema_errors(start):
    with pytest.raises(BevelError) as caught:
        load.parse(f"{start}\nOrganizations: []\n")
    assert caught.value.details


def test_a_fabric_block_is_not_reported_as_an_encoding_problem(tmp_path):
    path = tmp_path / "trade.block"
    path.write_bytes(b"\n\x22\x1a\x20\xff\x90\n\x19BlockDataHashingStructure\x12")
    with pytest.raises(BevelError) as caught:
        load.load(str(path))
    assert (
        caught.value.message
        == f"{path} is the genesis or configuration block of a Fabric channel, which bevel-tui creates from a preset."
    )


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("genesis", json.dumps({"config": {}, "alloc": {"aa": {"code": "0" * load.MAX_SIZE}}})),
        ("genesis", '{"config": {"chainId": 7}, "alloc": {"aa": '),
        ("configtx", "Organizations:\n{% for name in names %}\n"),
        ("manifest", EXAMPLES["manifest"] + "---\n" + EXAMPLES["manifest"]),
    ],
    ids=["too-large", "truncated", "template", "two-documents"],
)
def test_a_file_that_cannot_be_parsed_is_recognized_by_its_keys(tmp_path, name, text):
    path = tmp_path / "input"
    path.write_text(text)
    with pytest.raises(BevelError) as caught:
        load.load(str(path))
    assert (caught.value.code, caught.value.message) == (Code.PRESET_SYNTAX, FORMATS[name]["message"].format(file=path))


def test_a_malformed_preset_keeps_its_syntax_error():
    with pytest.raises(BevelError, match="at line 3"):
        load.parse("platform: {type: fabric}\nOrganizations: []\n]")


@pytest.mark.parametrize("text", ["global: {}\nimage: {}\n", "apiVersion: v2\nname: mill\nversion: 1.0.0\n"])
def test_an_unknown_format_gets_one_sentence(text):
    with pytest.raises(BevelError) as caught:
        load.parse(text, source="input")
    assert caught.value.message == "input is not a preset: it has no `platform`, `clusters` or `organizations`."
    assert not caught.value.details

"""Loading a preset from a file or by name returns a Network, or reports all of its problems at once.

`with_values` edits a valid preset by dotted paths. The value `...` removes a key.
"""

from __future__ import annotations

import os
from pathlib import Path

import pytest
import yaml

from bevel_tui.network import shipped
from bevel_tui.network.load import MAX_SIZE, load, load_document, parse, parse_document, parse_stored
from bevel_tui.plan.build import build, refuse_new_network
from bevel_tui.records.errors import BevelError, Code, ExitCode
from tests.network.documents import BESU, FABRIC, Json, with_values


def parse_invalid(text: str) -> BevelError:
    with pytest.raises(BevelError) as caught:
        parse(text, source="p.yaml")
    assert caught.value.exit_code == ExitCode.USAGE
    return caught.value


def list_problems(document: Json) -> tuple[str, ...]:
    error = parse_invalid(yaml.safe_dump(document, sort_keys=False))
    assert error.code == Code.PRESET_INVALID
    return error.details


# ---------------------------------------------------------------- finding and reading the file


def test_preset_is_loaded_from_a_file_without_an_extension(tmp_path: Path) -> None:
    file = tmp_path / "mine"
    file.write_text(yaml.safe_dump(BESU), encoding="utf-8")
    assert load(str(file)).name == BESU["name"]


@pytest.mark.parametrize(
    ("argument", "network_name"),
    [
        pytest.param("besu-one-cluster", BESU["name"], id="same-name"),
        pytest.param("besu-one-cluster.yaml", "besu-one-cluster", id="other-extension"),
    ],
)
def test_file_overrides_a_shipped_preset_only_with_its_exact_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, argument: str, network_name: str
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("besu-one-cluster").write_text(yaml.safe_dump(BESU), encoding="utf-8")
    assert load(argument).name == network_name


def test_missing_file_suggests_the_nearest_shipped_preset() -> None:
    with pytest.raises(BevelError) as caught:
        load("besu-two-cluster.yml")
    assert caught.value.code == Code.PRESET_MISSING
    assert caught.value.remedy == "Did you mean besu-two-clusters?"


@pytest.mark.parametrize("file_name", ["trad.yaml", "trade.yml", "trade"])
def test_a_similar_file_in_the_folder_is_suggested(tmp_path: Path, file_name: str) -> None:
    (tmp_path / "trade.yaml").touch()
    with pytest.raises(BevelError) as caught:
        load(str(tmp_path / file_name))
    assert caught.value.remedy == f"Did you mean {tmp_path}/trade.yaml?"


@pytest.mark.parametrize("name", ["", "nul\0", "x" * 5000, "."], ids=["empty", "null-byte", "too-long", "folder"])
def test_name_that_cannot_be_a_file_is_reported_as_missing(name: str) -> None:
    with pytest.raises(BevelError) as caught:
        load(name)
    assert caught.value.code == Code.PRESET_MISSING


@pytest.mark.skipif(os.geteuid() == 0, reason="root can read every file")
def test_unreadable_file_is_reported_as_permission_denied(tmp_path: Path) -> None:
    file = tmp_path / "p.yaml"
    file.write_text("a: 1")
    file.chmod(0)
    with pytest.raises(BevelError, match="Permission denied"):
        load(str(file))


def test_file_larger_than_the_limit_is_refused(tmp_path: Path) -> None:
    file = tmp_path / "p.yaml"
    file.write_bytes(b"#" * (MAX_SIZE + 1))
    with pytest.raises(BevelError, match="larger than 1 MiB"):
        load(str(file))


def test_invalid_utf8_is_reported_with_its_line_and_column(tmp_path: Path) -> None:
    file = tmp_path / "p.yaml"
    file.write_bytes(b"a: 1\nb: \xff\xfe")
    with pytest.raises(BevelError, match="line 2, column 4") as caught:
        load(str(file))
    assert caught.value.code == Code.PRESET_SYNTAX


def test_byte_order_mark_is_ignored(tmp_path: Path) -> None:
    file = tmp_path / "p.yaml"
    file.write_bytes(b"\xef\xbb\xbf" + yaml.safe_dump(BESU).encode())
    assert load(str(file)).name == BESU["name"]


def test_preset_is_loaded_from_a_pipe(tmp_path: Path) -> None:
    read, write = os.pipe()
    os.write(write, yaml.safe_dump(BESU).encode())
    os.close(write)
    try:
        assert load(f"/dev/fd/{read}").name == BESU["name"]
    finally:
        os.close(read)


# ---------------------------------------------------------------- syntax


def test_syntax_error_has_line_and_column() -> None:
    error = parse_invalid("apiVersion: bevel-tui/v1\nkind: Network\n\tname: x\n")
    assert error.code == Code.PRESET_SYNTAX
    assert error.message.startswith("p.yaml at line 3, column 1: ")


@pytest.mark.parametrize(
    "text", ["", "- a\n- b\n", "just text", "42", "null"], ids=["empty", "list", "string", "number", "null"]
)
def test_document_that_is_not_a_mapping_is_refused(text: str) -> None:
    assert parse_invalid(text).code in (Code.PRESET_SYNTAX, Code.PRESET_INVALID)


# ---------------------------------------------------------------- fields


@pytest.mark.parametrize(
    ("path", "value", "expected"),
    [
        ("platfrom", 1, ": unknown key `platfrom`; did you mean `platform`?"),
        ("clusters.0.colour", 1, "unknown key `colour`; choose from: context, dns, domain"),
        ("organizations.0.validators", 4, "unknown key `validators` here; it belongs under `besu:`"),
        ("platform.channels", [], "`channels` is a setting for fabric, not for besu"),
        ("clusters.0.existingGateway", {}, "did you mean `existing_gateway`?"),
        ("name", 5, 'name (line 3): must be a string, not the number 5; put it in quotes: "5"'),
        (
            "name",
            "Net_1",
            'can contain only lower-case letters, digits and hyphens, and must start and end with a letter or digit: "Net_1"',
        ),
        ("name", "n" * 41, "must have at most 40 characters; it has 41"),
        ("name", None, "name (line 3): is empty; add a value"),
        ("apiVersion", "v1", 'must be bevel-tui/v1, not "v1"'),
        (
            "platform.type",
            "bezu",
            'must be one of besu, fabric, quorum, indy, corda, corda-enterprise, substrate, not "bezu"; did you mean besu?',
        ),
        ("platform.type", ..., "platform (line 4): `type` is missing: specify one of besu, fabric"),
        ("platform", "besu", "must be a mapping"),
        ("platform.chain_id", "1", "must be an integer, not a string; remove the quotes"),
        ("platform.chain_id", True, "must be an integer, not the boolean true"),
        ("platform.chain_id", 1.5, "must be an integer, not the number 1.5"),
        ("platform.chain_id", 0, "must be at least 1, not 0"),
        ("platform.bootnodes", "yes", 'must be true or false, not "yes"'),
        ("platform.version", 23.1, 'must be a string, not the number 23.1; put it in quotes: "23.1"'),
        ("platform.consensus", "qbtf", 'must be one of qbft, ibft2, clique, not "qbtf"; did you mean qbft?'),
        ("platform.consensus", ["qbft"], "must be one of qbft, ibft2, clique, not a list"),
        ("gateway", ..., "`gateway` is missing: The gateway in each cluster"),
        ("gateway.p2p_ports", "15010", "must be a range of ports such as 15010-15050"),
        ("clusters", [], "must have at least 1 entry"),
        ("clusters", {"a": 1}, "must be a list (lines starting with `- `), not a mapping"),
        ("clusters.0", "east", "clusters[0] (line 9): must be a mapping"),
        ("clusters.0.domain", "*.east", "must be a DNS name with at least two lower-case labels"),
        ("clusters.0.storage", None, "is empty"),
        ("clusters.0.storage", {"class": "a", "provisioner": "b"}, "class and provisioner cannot be used together"),
        ("organizations.0.besu.validators", "four", "organizations[0].besu.validators (line"),
        ("organizations.0.managed", "no", 'must be true or false, not "no"'),
        ("probe", {"timeout": "5s"}, "must be a number, not a string"),
        ("probe", {"timeout": float("nan")}, "must be"),
        ("charts", {"ledger": {}}, "exactly one of path, repository and oci must be specified"),
        ("charts", {"ledger": {"oci": "https://x"}}, "must be a URL that starts with oci://"),
        ("placement", {"node_selector": {"disk": 1}}, "placement.node_selector.disk"),
    ],
)
def test_invalid_field_is_reported_once_with_its_line(path: str, value: object, expected: str) -> None:
    (line,) = [d for d in list_problems(with_values(BESU, (path, value))) if expected in d]
    assert " (line " in line


def test_misspelled_required_key_is_not_also_reported_as_missing() -> None:
    (line,) = list_problems(with_values(BESU, ("clusters.0.contxt", "x"), ("clusters.0.context", ...)))
    assert line.startswith("clusters[0].contxt (line 11):") and "`context`" in line


def test_validation_rule_does_not_report_a_misspelled_key_again() -> None:
    changes = [("gateway.type", "ambassador"), ("clusters.0.domain", ...), ("clusters.0.domian", "east.example.test")]
    (line,) = [problem for problem in list_problems(with_values(BESU, *changes)) if "clusters[0]" in problem]
    assert line.startswith("clusters[0].domian (line ") and "`domain`" in line


@pytest.mark.parametrize(
    "value",
    ["hunter2", 12345, {"value": "hunter2"}, {"env": "hunter2!"}, ["hunter2"]],
    ids=["string", "number", "unknown-key", "invalid-variable-name", "list"],
)
def test_inline_secret_is_refused_without_being_printed(value: object) -> None:
    document = with_values(
        BESU,
        ("platform.account_password", value),
        ("vault", {"address": "https://user:hunter2@vault.example.com", "token": value}),
    )
    lines = list_problems(document)
    assert any(line.startswith("vault.token") for line in lines)
    assert any(line.startswith("platform.account_password") for line in lines)
    assert "hunter2" not in "\n".join(lines).replace("unknown key `hunter2`", "")
    assert "12345" not in "\n".join(lines)


def test_control_characters_do_not_reach_the_terminal() -> None:
    error = parse_invalid('apiVersion: "\\e[31mred"\nkind: Network\n"\\e]0;x": 1\n')
    text = "\n".join([error.message, *error.details])
    assert "\x1b" not in text
    assert "\\x1b" in text


# ---------------------------------------------------------------- several problems, warnings and rules


def test_all_problems_are_reported_in_line_order() -> None:
    text = """\
apiVersion: bevel-tui/v1
kind: Network
name: net
name: again
platform:
  type: fabric
  consensus: raft
gateway: {type: ambassador}
clusters:
  - name: east
    context: 5
organizations:
  - name: a-name-with-hyphens
    cluster: eest
    fabric: {orderers: 2, peers: four}
"""
    error = parse_invalid(text)
    assert error.message == f"p.yaml has {len(error.details)} problems"
    starts = [line.split(":")[0] for line in error.details]
    assert starts == [
        "name (line 3)",
        "platform.consensus (line 7)",
        "gateway.type (line 8)",
        "clusters[0].domain (line 10)",
        "clusters[0].context (line 11)",
        "organizations[0].name (line 13)",
        "organizations[0].cluster (line 14)",
        "organizations[0].fabric.peers (line 15)",
    ]


def test_validation_rules_do_not_report_an_invalid_field_again() -> None:
    lines = list_problems(with_values(BESU, ("gateway.type", "haproxi"), ("clusters.1.domain", "no domain")))
    assert [line.split(" ")[0] for line in lines] == ["gateway.type", "clusters[1].domain"]


def test_invalid_organization_name_does_not_hide_other_problems() -> None:
    lines = list_problems(with_values(BESU, ("gateway.type", "istio"), ("organizations.1.name", "Carrier_Org")))
    assert [line.split(" ")[0] for line in lines] == ["gateway.type", "organizations[1].name"]


def test_stored_preset_is_not_checked_against_the_validation_rules() -> None:
    stored = yaml.safe_dump(with_values(BESU, ("gateway.type", "istio")))
    parse_invalid(stored)  # as a new preset, it breaks a rule: Besu does not support Istio
    assert parse_stored(stored, source="founding.yaml").gateway.type == "istio"


def test_stored_preset_with_invalid_values_is_refused() -> None:
    with pytest.raises(BevelError) as caught:
        parse_stored(yaml.safe_dump(with_values(BESU, ("gateway.type", "haproxi"))), source="founding.yaml")
    assert caught.value.code == Code.PRESET_INVALID


def test_long_list_of_problems_is_truncated_and_counted() -> None:
    error = parse_invalid("kind: Network\n" + "\n".join(f"k{i}: 1" for i in range(100)))
    assert error.details[-1].startswith("... and ")
    assert error.message.endswith(" problems")
    problem_count = int(error.message.split()[-2])
    assert problem_count >= 100


def test_valid_preset_is_returned_with_its_warnings() -> None:
    document = parse_document(yaml.safe_dump(with_values(FABRIC, ("organizations.0.fabric.orderers", 2))), source="x")
    (warning,) = document.warnings
    assert warning.startswith("organizations[0].fabric.orderers (line ")
    assert "odd" in warning  # it recommends an odd number of orderers


def test_secret_references_are_not_resolved(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("NOT_SET", raising=False)
    document = with_values(BESU, ("platform.account_password", {"env": "NOT_SET"}))
    platform = parse(yaml.safe_dump(document)).platform
    assert platform.account_password.env == "NOT_SET"  # type: ignore[union-attr]


@pytest.mark.parametrize("name", shipped.names())
def test_shipped_presets_load_by_name_without_problems(name: str) -> None:
    # Two warnings are expected. A shipped preset cannot know which registry has your licensed images, and it keeps
    # Bevel's sample passwords so that it runs without any secrets.
    expected = ["licence from R3", "password"]
    if name == "besu-laptop":  # four validators do not fit in 2 GiB
        expected.append("Byzantine fault tolerance")
    assert [w for w in load_document(name).warnings if not any(words in w for words in expected)] == []
    assert load(f"{name}.yaml").name == name


def test_basic_besu_and_fabric_presets_are_shipped() -> None:
    assert set(shipped.names()) >= {
        "besu-one-cluster",
        "besu-two-clusters",
        "fabric-one-cluster",
        "fabric-two-clusters",
    }


def test_bevel_network_yaml_is_refused_with_the_command_to_import_it(tmp_path: Path) -> None:
    path = tmp_path / "my network.yaml"
    path.write_text("network:\n  type: besu\n  organizations: []\n")
    with pytest.raises(BevelError, match=r"is a Bevel network\.yaml") as caught:
        load(str(path))
    assert caught.value.remedy.endswith(f"bevel-tui import '{path}' > preset.yaml")


UNSUPPORTED_CLIQUE = with_values(BESU, ("platform.version", "26.8.0"), ("platform.consensus", "clique"))


def test_unsupported_version_is_only_a_warning_for_a_running_network() -> None:
    document = parse_document(yaml.safe_dump(UNSUPPORTED_CLIQUE))
    # The warning names the range of versions that work with Clique.
    assert any("23.10.0" in warning and "26.2.0" in warning for warning in document.warnings)
    assert build(document.network).steps


def test_unsupported_version_is_refused_for_a_new_network() -> None:
    document = parse_document(yaml.safe_dump(UNSUPPORTED_CLIQUE))
    with pytest.raises(BevelError) as refusal:
        refuse_new_network(document.network)
    assert refusal.value.code == Code.PRESET_INVALID and "platform.version" in refusal.value.details[0]


def test_unsupported_version_is_listed_with_the_errors_of_an_invalid_preset() -> None:
    problems = list_problems(with_values(UNSUPPORTED_CLIQUE, ("organizations.1.cluster", "nowhere")))
    assert {"platform.version", "organizations[1].cluster"} <= {line.split(" ")[0] for line in problems}


def test_domains_from_the_command_line_are_applied_before_validation() -> None:
    preset = yaml.safe_dump(with_values(BESU, ("clusters.0.domain", ...), ("clusters.1.domain", ...)))
    with pytest.raises(BevelError):
        parse_document(preset)
    assert all(cluster.domain for cluster in parse_document(preset, domains=["auto"]).network.clusters)

"""A value that a third party has set may be a secret, so it is masked unless its format is known to be harmless."""

import json

import pytest

from bevel_tui.kubernetes_objects.changed_objects import describe_fields, record_changes
from bevel_tui.kubernetes_objects.comparison import FieldChange
from bevel_tui.kubernetes_objects.foreign_values import mask_foreign_values
from bevel_tui.masking.harmless_values import is_harmless
from bevel_tui.masking.redaction import MASK
from bevel_tui.records.snapshot import ChangedObject

CONTAINER = ("spec", "template", "spec", "containers", "[node]")
ENV_VALUE_PATH = (*CONTAINER, "env", "[SETTING]", "value")
#: secrets that look like a plain word and a plain number
PASSWORD, PIN = "tulipbridge", "4711"
PLAIN_WORD = "tulipbridge"


@pytest.mark.parametrize(
    "text",
    [
        "25", "-1", "0.5", "512Mi", "1h30m", "250ms", "TRUE", "debug", "v2.5.14", "10.0.0.0/8", "orderer1.bank-net:7050",
        "ghcr.io/hyperledger/fabric-peer:2.5.4", f"assets_1.0:{'0a' * 32}", "max-peers=25", '"timeout": "5s",', "--rpc-ws-enabled",
    ],
)  # fmt: skip
def test_value_in_a_harmless_format_is_shown(text):
    assert is_harmless(text, ENV_VALUE_PATH)


@pytest.mark.parametrize(
    "text",
    [
        PASSWORD, f"admin:{PASSWORD}", f"node:{PASSWORD}@stats.test:3000", f"https://hooks.test/{PASSWORD}", f"team/{PASSWORD}:{PASSWORD}", "ab" * 32,
        "0x" + "12" * 32, "12" * 32, f"level={PASSWORD}", f"--stats={PASSWORD}", f"--password={PIN}", f"25 # {PASSWORD}", f"25\n{PASSWORD}", "dHVsaXA=",
    ],
)  # fmt: skip
def test_value_in_any_other_format_is_masked(text):
    assert not is_harmless(text, ENV_VALUE_PATH)


@pytest.mark.parametrize("path", ["spec.selector.app", "spec.ingressClassName"])
def test_plain_word_is_shown_in_a_field_that_holds_a_name(path):
    assert is_harmless(PLAIN_WORD, tuple(path.split(".")))


@pytest.mark.parametrize("path", ["data.name", "metadata.annotations.type"])
def test_plain_word_is_masked_in_a_free_text_field(path):
    assert not is_harmless(PLAIN_WORD, tuple(path.split(".")))


@pytest.mark.parametrize(
    ("path", "old", "new", "expected"),
    [
        pytest.param(
            (*CONTAINER, "env", "[STATS]"),
            None,
            {"name": "STATS", "value": PASSWORD},
            "containers[node].env[STATS] (added)",
            id="added-variable",
        ),
        pytest.param(
            (*CONTAINER, "env"),
            None,
            [{"name": "DB_PASS", "value": PIN}],
            "containers[node].env (added)",
            id="added-variable-list",
        ),
        pytest.param(
            (*CONTAINER, "args"), ["run"], ["run", "-u", PASSWORD], "containers[node].args", id="added-argument"
        ),
        pytest.param(
            (*CONTAINER, "args"), ["--token", "1234"], ["--token", PIN], "containers[node].args", id="changed-token"
        ),
        pytest.param(
            (*CONTAINER, "args"),
            ["run", "--peers=5"],
            ["run", "--peers=9"],
            "containers[node].args: --peers=5 -> --peers=9",
            id="harmless-argument",
        ),
        pytest.param(
            ("metadata", "annotations", "hook"),
            None,
            f"https://hooks.test/{PASSWORD}",
            "annotations.hook (added)",
            id="added-annotation",
        ),
        pytest.param(("data", "node.toml"), "a=1", f"a=1\nstats='{PASSWORD}'", "node.toml", id="added-config-line"),
        pytest.param(
            ("data", "node.toml"),
            "a=1",
            f"a=2\nstats='{PASSWORD}'",
            f"node.toml: a=1 -> a=2 {MASK}",
            id="harmless-and-secret-config-lines",
        ),
    ],
)
def test_recorded_manual_change_contains_no_secret(path, old, new, expected):
    change = record_changes(ChangedObject("StatefulSet", "org", "node", "node", 1, ()), [FieldChange(path, old, new)])
    assert describe_fields(change) == expected
    assert PASSWORD not in repr(change) and PIN not in repr(change)


def test_values_set_by_helm_are_shown_and_third_party_values_are_masked():
    release_annotation = {"f:metadata": {"f:annotations": {"f:meta.helm.sh/release-name": {}}}}
    managers = [
        {"manager": "helm", "fieldsV1": {**release_annotation, "f:data": {"f:ours": {}}}},
        {"manager": "kubectl-edit", "fieldsV1": {"f:data": {"f:theirs": {}}}},
    ]
    metadata = {"name": "node", "annotations": {"meta.helm.sh/release-name": "node"}, "managedFields": managers}
    masked = mask_foreign_values({"metadata": metadata, "data": {"ours": "any text", "theirs": f"a=1\nb={PASSWORD}"}})
    assert masked == {"metadata": metadata, "data": {"ours": "any text", "theirs": f"a=1\n{MASK}"}}


def test_all_values_of_a_pod_are_treated_as_third_party():
    container = {
        "name": "node",
        "args": ["--stats", PASSWORD],
        "env": [{"name": "A", "value": PASSWORD}, {"name": "B", "value": "5s"}],
    }
    masked = json.dumps(
        mask_foreign_values({"kind": "Pod", "metadata": {"name": "node-0"}, "spec": {"containers": [container]}})
    )
    assert PASSWORD not in masked and "5s" in masked and "--stats" in masked

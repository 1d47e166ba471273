"""A value that somebody else has set is shown only if its form is harmless."""

import json

import pytest

from bevel_tui.kubernetes_objects.changed_objects import describe_fields, record_changes
from bevel_tui.kubernetes_objects.comparison import FieldChange
from bevel_tui.kubernetes_objects.foreign_values import mask_foreign_values
from bevel_tui.masking.harmless_values import is_harmless
from bevel_tui.masking.redaction import MASK
from bevel_tui.records.snapshot import ChangedObject

CONTAINER = ("spec", "template", "spec", "containers", "[node]")
VARIABLE = (*CONTAINER, "env", "[SETTING]", "value")
WORD = "tulipbridge"


@pytest.mark.parametrize(
    "text",
    [
        "25", "-1", "0.5", "512Mi", "1h30m", "250ms", "TRUE", "debug", "v2.5.14", "10.0.0.0/8", "orderer1.bank-net:7050",
        "ghcr.io/hyperledger/fabric-peer:2.5.4", f"assets_1.0:{'0a' * 32}", "max-peers=25", '"timeout": "5s",', "--rpc-ws-enabled",
    ],
)  # fmt: skip
def test_harmless_forms_are_shown(text):
    assert is_harmless(text, VARIABLE)


@pytest.mark.parametrize(
    "text",
    [
        WORD, f"admin:{WORD}", f"node:{WORD}@stats.test:3000", f"https://hooks.test/{WORD}", f"team/{WORD}:{WORD}", "ab" * 32,
        "0x" + "12" * 32, "12" * 32, f"level={WORD}", f"--stats={WORD}", "--password=4711", f"25 # {WORD}", f"25\n{WORD}", "dHVsaXA=",
    ],
)  # fmt: skip
def test_all_other_forms_are_masked(text):
    assert not is_harmless(text, VARIABLE)


def test_a_word_is_a_name_only_in_fields_for_names():
    assert is_harmless(WORD, ("spec", "selector", "app")) and is_harmless(WORD, ("spec", "ingressClassName"))
    assert not is_harmless(WORD, ("data", "name")) and not is_harmless(WORD, ("metadata", "annotations", "type"))


@pytest.mark.parametrize(
    ("path", "old", "new", "expected"),
    [
        ((*CONTAINER, "env", "[STATS]"), None, {"name": "STATS", "value": WORD}, "containers[node].env[STATS] (added)"),
        ((*CONTAINER, "env"), None, [{"name": "DB_PASS", "value": "4711"}], "containers[node].env (added)"),
        ((*CONTAINER, "args"), ["run"], ["run", "-u", WORD], "containers[node].args"),
        ((*CONTAINER, "args"), ["--token", "1234"], ["--token", "4711"], "containers[node].args"),
        (
            (*CONTAINER, "args"),
            ["run", "--peers=5"],
            ["run", "--peers=9"],
            "containers[node].args: --peers=5 -> --peers=9",
        ),
        (("metadata", "annotations", "hook"), None, f"https://hooks.test/{WORD}", "annotations.hook (added)"),
        (("data", "node.toml"), "a=1", f"a=1\nstats='{WORD}'", "node.toml"),
        (("data", "node.toml"), "a=1", f"a=2\nstats='{WORD}'", f"node.toml: a=1 -> a=2 {MASK}"),
    ],
)
def test_a_manual_change_stores_no_masked_value(path, old, new, expected):
    change = record_changes(ChangedObject("StatefulSet", "org", "node", "node", 1, ()), [FieldChange(path, old, new)])
    assert describe_fields(change) == expected
    assert WORD not in repr(change) and "4711" not in repr(change)


def test_a_whole_object_keeps_what_helm_has_set():
    mark = {"f:metadata": {"f:annotations": {"f:meta.helm.sh/release-name": {}}}}
    managers = [
        {"manager": "helm", "fieldsV1": {**mark, "f:data": {"f:ours": {}}}},
        {"manager": "kubectl-edit", "fieldsV1": {"f:data": {"f:theirs": {}}}},
    ]
    metadata = {"name": "node", "annotations": {"meta.helm.sh/release-name": "node"}, "managedFields": managers}
    masked = mask_foreign_values({"metadata": metadata, "data": {"ours": "any text", "theirs": f"a=1\nb={WORD}"}})
    assert masked == {"metadata": metadata, "data": {"ours": "any text", "theirs": f"a=1\n{MASK}"}}


def test_a_pod_has_no_known_author():
    container = {
        "name": "node",
        "args": ["--stats", WORD],
        "env": [{"name": "A", "value": WORD}, {"name": "B", "value": "5s"}],
    }
    masked = json.dumps(
        mask_foreign_values({"kind": "Pod", "metadata": {"name": "node-0"}, "spec": {"containers": [container]}})
    )
    assert WORD not in masked and "5s" in masked and "--stats" in masked

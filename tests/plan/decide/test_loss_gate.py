"""The table of irreversible changes, and the fingerprints that it relies on.

A change lists the `consents` that would allow it, and `allowed` has those that the user gave with --allow-destructive. Its
`owner` is another network that the object belongs to. The outcome None means that the change goes ahead.
"""

from __future__ import annotations

import base64
from typing import Any

import pytest

from bevel_tui.plan.decide.gate.gate_table import Cost, GateRule, Refusal, load_rules
from bevel_tui.plan.decide.gate.loss_gate import evaluate, issue_permit, make_error
from bevel_tui.plan.observed.fingerprints import Fingerprint, contradicts, take_fingerprint
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import KeysStep

BETA = frozenset({"beta"})


@pytest.mark.parametrize(
    ("kind", "facts", "allowed", "outcome"),
    [
        pytest.param("delete-data", {"consents": BETA, "name": "beta"}, (), "refuse", id="delete-without-consent"),
        pytest.param(
            "delete-data", {"consents": BETA, "name": "beta"}, ("alpha",), "refuse", id="delete-with-wrong-consent"
        ),
        pytest.param("delete-data", {"consents": BETA, "name": "beta"}, ("beta",), None, id="delete-with-consent"),
        pytest.param("delete-data", {"owner": "prod"}, (), "keep", id="delete-data-of-another-network"),
        pytest.param("use-data", {"consents": BETA}, (), None, id="use-own-data"),
        pytest.param(
            "use-data", {"consents": BETA, "owner": "prod"}, ("beta",), "refuse", id="use-data-of-another-network"
        ),
        pytest.param(
            "use-data", {"consents": BETA, "facts": Fact.CONTRADICTS_RECORDS}, (), "refuse", id="use-contradicting-data"
        ),
        pytest.param(
            "use-data",
            {"consents": BETA, "facts": Fact.CONTRADICTS_RECORDS},
            ("beta",),
            None,
            id="use-contradicting-data-with-consent",
        ),
        pytest.param("remove-shared", {}, (), None, id="remove-unused"),
        pytest.param("remove-shared", {"users": ("Mapping shop/shop",)}, (), "keep", id="remove-in-use"),
        pytest.param("remove-shared", {"facts": Fact.IN_LEDGER}, (), "keep", id="remove-in-ledger"),
        pytest.param("remove-shared", {"owner": "prod"}, (), "share", id="remove-owned-by-another-network"),
        pytest.param("reinstall", {"users": ("Mapping shop/shop",)}, (), "refuse", id="reinstall-in-use"),
        pytest.param(
            "create-keys",
            {"consents": BETA, "name": "beta"},
            ("genesis",),
            "refuse",
            id="create-keys-with-wrong-consent",
        ),
        pytest.param("create-keys", {"consents": BETA, "name": "beta"}, ("beta",), None, id="create-keys-with-consent"),
        pytest.param("restore", {}, (), None, id="restore"),
        pytest.param("restore", {"owner": "prod"}, (), "refuse", id="restore-over-another-network"),
    ],
)
def test_outcome_of_a_change_depends_on_its_facts_and_consent(
    kind: Any, facts: Any, allowed: Any, outcome: str | None
) -> None:
    verdicts = evaluate([Effect(action=kind, subject="east/beta-bes", **facts)], allowed)
    assert [verdict.row.outcome for verdict in verdicts] == ([outcome] if outcome else [])


@pytest.mark.parametrize("row", [row for row in load_rules() if row.outcome == "refuse"], ids=lambda row: row.action)
def test_first_remedy_of_every_refusal_loses_no_data(row: GateRule) -> None:
    # a value for every placeholder in the table's messages
    words = dict.fromkeys(
        ["former", "network", "context", "source", "lack", "nodes", "spare", "secret", "release", "effect"],
        "{x}",
    ) | dict.fromkeys(
        ["contexts", "others", "outcome", "problem", "field", "fewer", "count", "total", "kubectl"], "{x}"
    )
    words |= dict.fromkeys(["ledger", "selection", "entry", "leavers", "stop", "alternative"], "{x}")
    verdict = Refusal(Effect(action=row.action, subject="{s}", name="beta", words=words, remedy=advise("{x}")), row)
    first, refusal = verdict.list_remedies()[0], make_error([verdict])
    assert first.cost is Cost.NOTHING and "--allow-destructive" not in first.advice.text
    assert refusal is not None and str(refusal.remedy).startswith(first.advice.text)


#: The first two ask to uninstall three steps and delete their data. The others keep the gateway, and the foreign data.
UNREFUSED_CHANGES = [
    Effect(action="remove-shared", steps=("node", "gateway", "foreign-data")),
    Effect(action="delete-data", steps=("node", "gateway", "foreign-data")),
    Effect(action="remove-shared", steps=("gateway",), users=("Mapping shop/shop",)),
    Effect(action="delete-data", steps=("foreign-data",), owner="prod"),
]


def test_permit_covers_only_listed_steps_that_no_rule_keeps() -> None:
    assert issue_permit(UNREFUSED_CHANGES).grants == {
        ("uninstall", "node"),
        ("delete", "node"),
        ("uninstall", "foreign-data"),
    }


def test_no_permit_is_issued_if_one_change_is_refused() -> None:
    with pytest.raises(BevelError):
        issue_permit([*UNREFUSED_CHANGES, Effect(action="delete-data", consents=BETA, name="beta")])


def secret(name: str, **values: str) -> dict[str, Any]:
    data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    return {"kind": "Secret", "metadata": {"name": name}, "data": data}


def genesis(text: str) -> dict[str, Any]:
    return {"kind": "ConfigMap", "metadata": {"name": "genesis"}, "data": {"genesis.json": text * 40}}


@pytest.fixture
def fingerprint() -> Fingerprint:
    """The fingerprint of an organization whose Secrets one and two have the keys a and b, and whose genesis is g."""
    steps = [KeysStep(id=name, cluster="east", name=name, keys="node") for name in ("one", "two")]
    objects = [secret("one", key="a" * 64, password="p" * 64, pin="1234"), secret("two", key="b" * 64), genesis("g")]
    return take_fingerprint(objects, steps, ["genesis"])


def test_fingerprint_covers_keys_and_genesis_but_no_passwords(fingerprint: Fingerprint) -> None:
    assert set(fingerprint) == {"Secret/one/key", "Secret/two/key", "ConfigMap/genesis/genesis.json"}


@pytest.mark.parametrize(
    ("objects", "is_contradicted"),
    [
        pytest.param([secret("one", key="a" * 64 + "\n"), secret("two", key="c" * 64)], False, id="one-key-matches"),
        pytest.param([secret("three", key="c" * 64)], False, id="only-unrecorded-keys"),
        pytest.param([secret("two", key="c" * 64), genesis("g")], True, id="different-key-same-genesis"),
        pytest.param([genesis("g")], False, id="no-keys-same-genesis"),
        pytest.param([genesis("h")], True, id="no-keys-different-genesis"),
    ],
)
def test_fingerprint_detects_a_different_organization(
    fingerprint: Fingerprint, objects: list[dict[str, Any]], is_contradicted: bool
) -> None:
    assert contradicts(fingerprint, objects) == is_contradicted

"""The table of irreversible changes, and the fingerprints that it relies on."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from bevel_tui.plan.decide.gate.gate_table import Cost, GateRule, Refusal, load_rules
from bevel_tui.plan.decide.gate.loss_gate import evaluate, issue_permit, make_error
from bevel_tui.plan.observed.fingerprints import contradicts, take_fingerprint
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import KeysStep

BETA = frozenset({"beta"})


@pytest.mark.parametrize(
    ("kind", "facts", "allowed", "outcome"),
    [
        ("delete-data", {"consents": BETA, "name": "beta"}, (), "refuse"),
        ("delete-data", {"consents": BETA, "name": "beta"}, ("alpha",), "refuse"),
        ("delete-data", {"consents": BETA, "name": "beta"}, ("beta",), None),
        ("delete-data", {"owner": "prod"}, (), "keep"),
        ("use-data", {"consents": BETA}, (), None),
        ("use-data", {"consents": BETA, "owner": "prod"}, ("beta",), "refuse"),
        ("use-data", {"consents": BETA, "facts": Fact.CONTRADICTS_RECORDS}, (), "refuse"),
        ("use-data", {"consents": BETA, "facts": Fact.CONTRADICTS_RECORDS}, ("beta",), None),
        ("remove-shared", {}, (), None),
        ("remove-shared", {"users": ("Mapping shop/shop",)}, (), "keep"),
        ("remove-shared", {"facts": Fact.IN_LEDGER}, (), "keep"),
        ("remove-shared", {"owner": "prod"}, (), "share"),
        ("reinstall", {"users": ("Mapping shop/shop",)}, (), "refuse"),
        ("create-keys", {"consents": BETA, "name": "beta"}, ("genesis",), "refuse"),
        ("create-keys", {"consents": BETA, "name": "beta"}, ("beta",), None),
        ("restore", {}, (), None),
        ("restore", {"owner": "prod"}, (), "refuse"),
    ],
)
def test_facts_and_consent_decide_a_change(kind: Any, facts: Any, allowed: Any, outcome: str | None) -> None:
    verdicts = evaluate([Effect(action=kind, subject="east/beta-bes", **facts)], allowed)
    assert [verdict.row.outcome for verdict in verdicts] == ([outcome] if outcome else [])


@pytest.mark.parametrize("row", [row for row in load_rules() if row.outcome == "refuse"])
def test_every_refusal_begins_with_a_way_without_loss(row: GateRule) -> None:
    words = dict.fromkeys(
        ["former", "network", "context", "source", "command", "lack", "nodes", "spare", "secret", "release", "effect"],
        "{x}",
    ) | dict.fromkeys(
        ["contexts", "others", "outcome", "problem", "remedy", "field", "fewer", "count", "kubectl"], "{x}"
    )
    verdict = Refusal(Effect(action=row.action, subject="{s}", name="beta", words=words), row)
    first, refusal = verdict.list_remedies()[0], make_error([verdict])
    assert first.cost is Cost.NOTHING and "--allow-destructive" not in first.text
    assert refusal is not None and str(refusal.remedy).startswith(first.text)


def test_a_permit_covers_only_listed_steps_without_a_verdict() -> None:
    changes = [
        Effect(action="remove-shared", steps=("node", "gateway", "kept")),
        Effect(action="delete-data", steps=("node", "gateway", "kept")),
        Effect(action="remove-shared", steps=("gateway",), users=("Mapping shop/shop",)),
        Effect(action="delete-data", steps=("kept",), owner="prod"),
    ]
    assert issue_permit(changes).grants == {("uninstall", "node"), ("delete", "node"), ("uninstall", "kept")}
    with pytest.raises(BevelError):
        issue_permit([*changes, Effect(action="delete-data", consents=BETA, name="beta")])


def secret(name: str, **values: str) -> dict[str, Any]:
    data = {key: base64.b64encode(value.encode()).decode() for key, value in values.items()}
    return {"kind": "Secret", "metadata": {"name": name}, "data": data}


def genesis(text: str) -> dict[str, Any]:
    return {"kind": "ConfigMap", "metadata": {"name": "genesis"}, "data": {"genesis.json": text * 40}}


def test_one_equal_key_makes_the_same_organization() -> None:
    steps = [KeysStep(id=name, cluster="east", name=name, keys="node") for name in ("one", "two")]
    objects = [secret("one", key="a" * 64, password="p" * 64, pin="1234"), secret("two", key="b" * 64), genesis("g")]
    recorded = take_fingerprint(objects, steps, ["genesis"])
    assert set(recorded) == {"Secret/one/key", "Secret/two/key", "ConfigMap/genesis/genesis.json"}
    assert not contradicts(recorded, [secret("one", key="a" * 64 + "\n"), secret("two", key="c" * 64)])
    assert not contradicts(recorded, [secret("three", key="c" * 64)])
    assert contradicts(recorded, [secret("two", key="c" * 64), genesis("g")])
    assert (contradicts(recorded, [genesis("g")]), contradicts(recorded, [genesis("h")])) == (False, True)

"""The table of irreversible changes, and the fingerprints that it relies on."""

from __future__ import annotations

import base64
from typing import Any

import pytest

from bevel_tui.clusters.state.fingerprints import contradicts, take_fingerprint
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.decide.loss_gate import TABLE, Cost, Row, Verdict, issue_permit, judge, make_refusal
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import KeysStep

BETA = frozenset({"beta"})


@pytest.mark.parametrize(
    ("kind", "facts", "allowed", "outcome"),
    [
        ("delete-data", {"consents": BETA, "permission": "beta"}, (), "refuse"),
        ("delete-data", {"consents": BETA, "permission": "beta"}, ("alpha",), "refuse"),
        ("delete-data", {"consents": BETA, "permission": "beta"}, ("beta",), None),
        ("delete-data", {"owner": "prod"}, (), "keep"),
        ("use-data", {"consents": BETA}, (), None),
        ("use-data", {"consents": BETA, "owner": "prod"}, ("beta",), "refuse"),
        ("use-data", {"consents": BETA, "contradicts_records": True}, (), "refuse"),
        ("use-data", {"consents": BETA, "contradicts_records": True}, ("beta",), None),
        ("remove-shared", {}, (), None),
        ("remove-shared", {"users": ("Mapping shop/shop",)}, (), "keep"),
        ("remove-shared", {"is_in_ledger": True}, (), "keep"),
        ("remove-shared", {"owner": "prod"}, (), "share"),
        ("reinstall", {"users": ("Mapping shop/shop",)}, (), "refuse"),
        ("create-keys", {"consents": BETA, "permission": "beta"}, ("genesis",), "refuse"),
        ("create-keys", {"consents": BETA, "permission": "beta"}, ("beta",), None),
        ("restore", {}, (), None),
        ("restore", {"owner": "prod"}, (), "refuse"),
    ],
)
def test_facts_and_consent_decide_a_change(kind: Any, facts: Any, allowed: Any, outcome: str | None) -> None:
    verdicts = judge([IrreversibleChange(kind=kind, subject="east/beta-bes", **facts)], allowed)
    assert [verdict.row.outcome for verdict in verdicts] == ([outcome] if outcome else [])


@pytest.mark.parametrize("row", [row for row in TABLE if row.outcome == "refuse"])
def test_every_refusal_begins_with_a_way_without_loss(row: Row) -> None:
    words = dict.fromkeys(
        ["former", "network", "context", "source", "command", "lack", "nodes", "spare", "secret", "release", "effect"],
        "{x}",
    )
    verdict = Verdict(IrreversibleChange(kind=row.kind, subject="{s}", permission="beta", words=words), row)
    first, refusal = verdict.list_ways_out()[0], make_refusal([verdict])
    assert first.cost is Cost.NOTHING and "--allow-destructive" not in first.text
    assert refusal is not None and str(refusal.remedy).startswith(first.text)


def test_a_permit_covers_only_listed_steps_without_a_verdict() -> None:
    changes = [
        IrreversibleChange(kind="remove-shared", steps=("node", "gateway", "kept")),
        IrreversibleChange(kind="delete-data", steps=("node", "gateway", "kept")),
        IrreversibleChange(kind="remove-shared", steps=("gateway",), users=("Mapping shop/shop",)),
        IrreversibleChange(kind="delete-data", steps=("kept",), owner="prod"),
    ]
    assert issue_permit(changes).grants == {("uninstall", "node"), ("delete", "node"), ("uninstall", "kept")}
    with pytest.raises(BevelError):
        issue_permit([*changes, IrreversibleChange(kind="delete-data", consents=BETA, permission="beta")])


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

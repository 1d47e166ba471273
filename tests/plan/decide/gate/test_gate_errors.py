"""How the gate matches its rules, what it permits, and how it joins several refusals into one error."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.gate.absence_errors import explain_absence
from bevel_tui.plan.decide.gate.gate_table import (
    Cost,
    EffectCondition,
    GateRemedy,
    GateRule,
    Refusal,
    load_rules,
)
from bevel_tui.platforms.common.absence import ORGANIZATION_NEEDED
from bevel_tui.records.effects import ConsentNeededError, Effect, Fact
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import Remedy
from tests.plan.decide.small_networks import TWO_MEMBERS, WITHOUT_BETA, catch_error, deploy, make_preset

NEVER = Effect(kind="never", name="ignored", reason="the type is fixed")
NEW_LEDGER = Effect(kind="found", name="genesis", reason="the genesis differs")
STOPPED = Effect(action="use-unfinished", subject="node", organization="alpha", cluster="east", remedy=Remedy("scale"))
STOPPED_REASON = "alpha: a backup stopped node"
RENAMED = Effect(action="rename-cluster", cluster="west", words={"former": "old"})


def delete(name, **fields):
    fields = {"steps": (name,), "consents": frozenset({name})} | fields
    return Effect(action="delete-data", name=name, reason=f"{name} would be removed", **fields)


def remove_shared(name, **fields):
    return Effect(action="remove-shared", subject=name, steps=(name,), words={"network": "trade"}, **fields)


def make_error(*effects):
    return loss_gate.make_error(loss_gate.evaluate(effects))


@pytest.mark.parametrize(
    "change",
    [{"fact": Fact.LISTED}, {"has": "users"}, {"consent": ""}, {"code": "other"}, {"consent_prefix": "channel/"}],
    ids=lambda change: next(iter(change)),
)
def test_an_effect_must_meet_every_condition(change):
    effect = Effect(name="user/ann", code="revoked", owner="shop", facts=Fact.IN_LEDGER | Fact.BEGUN)
    condition = EffectCondition(Fact.BEGUN, "owner", "user/ann", "user/", "revoked")
    assert condition.is_met_by(effect)
    assert EffectCondition().is_met_by(effect)
    assert not replace(condition, **change).is_met_by(effect)


def test_a_rule_for_missing_keys_extends_the_shared_texts():
    rules = load_rules.__wrapped__()  # an earlier test may have filled the cache
    rule = next(rule for rule in rules if (rule.action, rule.when) == ("create-keys", EffectCondition(Fact.REMOVABLE)))
    assert rule.reason.startswith("{organization}: {subject} missing from namespace {namespace} in cluster {cluster}; ")
    assert rule.message == "Network {network} exists, but cluster {cluster} {lack}."
    assert [remedy.cost for remedy in rule.remedies] == [Cost.NOTHING, Cost.DATA]
    assert not rule.asks_consent


def make_refusal(*texts, action="set-field", **fields):
    remedies = tuple(GateRemedy(Cost.NOTHING, Remedy(text)) for text in texts)
    effect = Effect(action=action, name="beta", words={"network": "trade"}, remedy=Remedy("Wait."), **fields)
    return Refusal(effect, GateRule(action, EffectCondition(), "", remedies=remedies))


@pytest.mark.parametrize(
    ("template", "text"),
    [
        ("Run {run:status}.", "Run bevel-tui status."),
        ("{run_preset:destroy {flags}}", "bevel-tui destroy FILE --allow-destructive beta"),
        ("{run_for_all:diagnose}", "bevel-tui diagnose trade"),
        ("{remedy} Or add {flags} for {network}.", "Wait. Or add --allow-destructive beta for trade."),
    ],
)
def test_a_remedy_is_filled_with_commands_and_the_effects_words(template, text):
    assert make_refusal(template).advice.text == text


@pytest.mark.parametrize(("action", "text"), [("begin-ledger", "One.\nTwo."), ("use-data", "One. Two.")])
def test_remedies_that_end_with_commands_get_lines_of_their_own(action, text):
    assert make_refusal("One.", "Two.", action=action).advice.text == text


@pytest.mark.parametrize(("users", "text"), [("abcde", "a, b, c, d, e"), ("abcdefg", "a, b, c, d, e and 2 more")])
def test_a_refusal_names_at_most_five_users(users, text):
    assert make_refusal(users=tuple(users)).fill("{users}") == text


@pytest.mark.parametrize(
    ("effect", "allowed", "is_refused"),
    [
        (NEW_LEDGER, ["genesis"], False),
        (NEW_LEDGER, ["beta"], True),
        (replace(NEW_LEDGER, kind="warning"), [], False),
        (NEVER, ["ignored", ""], True),
        (delete("beta", consents=frozenset({"member"})), ["member"], False),
        (delete("beta", consents=frozenset({"member"})), ["beta"], True),
        (delete("beta", owner="shop"), ["beta"], True),
        (Effect(action="use-data"), [], False),
    ],
    ids=["consent", "other-consent", "warning", "never", "listed", "only-suggested", "another-networks", "no-rule"],
)
def test_only_an_effects_own_consent_lifts_its_refusal(effect, allowed, is_refused):
    assert len(loss_gate.evaluate([effect], allowed)) == is_refused


def test_a_step_that_is_kept_for_others_loses_its_permit_and_keeps_its_data():
    effects = [
        Effect(action="use-data", steps=("node",)),
        replace(NEW_LEDGER, steps=("unrelated",)),
        delete("beta", steps=("beta", "used")),
        remove_shared("unused"),
        remove_shared("used", users=("shop",)),
    ]
    permit = loss_gate.issue_permit(effects, ["beta", "genesis"])
    assert permit.grants == {("create", "node"), ("delete", "beta"), ("uninstall", "unused")}
    assert catch_error(loss_gate.issue_permit, effects, ["genesis"]).details == ("beta would be removed",)


def test_shared_steps_are_kept_with_a_warning_unless_another_network_owns_them():
    effects = [
        remove_shared("used", users=("shop",)),
        remove_shared("owned", owner="shop"),
        remove_shared("refused", owner="shop"),
        delete("beta", owner="shop"),
    ]
    used, owned, refused, data = loss_gate.evaluate(effects)
    refusals = [used, owned, replace(refused, row=replace(refused.row, outcome="refuse"))]
    assert loss_gate.list_kept_steps([*refusals, data]) == {"used", "owned"}
    assert loss_gate.list_kept_steps(refusals, ["share"]) == {"owned"}
    assert loss_gate.describe_kept(refusals) == ["bevel-tui keeps used, which is still needed by shop."]
    assert loss_gate.make_error([used, owned, data]) is None


def test_changes_that_only_need_consent_share_one_remedy_with_all_flags():
    error = make_error(delete("beta"), delete("gamma"), delete("beta"))
    assert type(error) is ConsentNeededError
    assert error.details == ("beta would be removed", "gamma would be removed")
    assert error.remedy.splitlines() == [
        "Undo the change in the preset.",
        "If the change is intended, add: --allow-destructive beta --allow-destructive gamma",
    ]


def test_the_networks_state_comes_first_and_has_its_own_remedies():
    error = make_error(delete("beta"), replace(STOPPED, name="alpha"))
    assert (type(error), error.code) == (BevelError, Code.STEP_FAILED)
    assert error.details == (STOPPED_REASON, "beta would be removed")
    assert error.remedy.splitlines() == [
        "Start them: scale",
        "Undo the change in the preset.",
        "If the change is intended, add: --allow-destructive beta",
    ]


def test_the_least_destructive_remedies_of_all_refusals_come_first():
    use = Effect(action="use-data", owner="shop", subject="east/alpha")
    assert make_error(use, delete("beta")).remedy.splitlines()[2:] == [
        "Undo the change in the preset.",
        "If the change is intended, add: --allow-destructive beta",
        "Only if nobody needs that ledger, run `destroy --purge-data` with its preset.",
    ]


def test_changes_that_different_rules_refuse_get_the_remedies_of_the_first():
    risk = Effect(name="channel/orders", reason="the channel forbids it")
    assert make_error(delete("beta"), risk).remedy.splitlines() == [
        "Undo the change in the preset.",
        "If the channel's configuration is not as described, add: --allow-destructive channel/orders --allow-destructive beta",
    ]


@pytest.mark.parametrize(
    ("cause", "reason"),
    [
        (NEVER, "the type is fixed"),
        (NEW_LEDGER, "the genesis differs"),
        (RENAMED, "cluster west was deployed under the name old"),
    ],
    ids=["never", "new-ledger", "renamed-cluster"],
)
def test_an_impossible_change_hides_its_consequences_but_not_the_networks_state(cause, reason):
    assert make_error(delete("beta"), cause, STOPPED).details == (STOPPED_REASON, reason)


@pytest.mark.parametrize(
    ("count", "last"), [(20, ["19 would be removed"]), (23, ["19 would be removed", "and 3 more"])]
)
def test_an_error_lists_at_most_twenty_reasons(count, last):
    assert list(make_error(*(delete(str(number)) for number in range(count))).details[19:]) == last


def test_an_empty_reason_is_not_listed():
    assert make_error(replace(delete("beta"), reason="")).details == ()


UNREACHABLE = BevelError(Code.CLUSTER_UNREACHABLE, "It does not respond.", remedy="Check it.")
REFUSED = BevelError(Code.DESTRUCTIVE, "This change needs an organization.")


def explain(changes, needed, *away):
    need = Effect(action="change-part", code=ORGANIZATION_NEEDED, organization=needed, reason=f"{needed} is needed")
    refusals = loss_gate.evaluate([need, delete("alpha", organization="alpha")])
    return explain_absence(REFUSED, refusals, changes, dict.fromkeys(away, UNREACHABLE))


def test_a_refusal_only_blames_a_cluster_that_is_both_away_and_needed():
    changes = deploy(make_preset()).propose(make_preset()).changes
    assert explain(changes, "beta", "east") is REFUSED
    error = explain(changes, "beta", "east", "west")
    assert error.message == "This run cannot be completed without cluster west. Nothing was changed."
    assert (error.code, error.details) == (Code.CLUSTER_UNREACHABLE, ("beta is needed", "It does not respond."))
    assert error.remedy == "Check it."


def test_an_edit_that_needs_an_absent_cluster_can_be_undone():
    edit = deploy(make_preset()).propose(make_preset(TWO_MEMBERS)).changes
    unfinished = deploy(make_preset(*WITHOUT_BETA)).begin(make_preset()).propose(make_preset()).changes
    assert explain(edit, "beta", "west").remedy == (
        "Check it. If it will return, undo the part of your change that needs it until then."
    )
    assert explain(unfinished, "beta", "east", "west").remedy == (
        "Check it. To undo the unfinished change instead, run: bevel-tui rollback trade --forget-cluster west"
    )

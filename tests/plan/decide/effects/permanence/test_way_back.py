"""A deployment says in advance which of its changes the previous preset could not undo, and says each only once."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.effects.permanence.way_back import announce_permanent_changes, mark_lasting
from bevel_tui.plan.decide.proposal import Additions
from bevel_tui.records.effects import Effect, make_effect
from tests.plan.decide.effects.release_model import ONE_VALIDATOR, ReleaseModel, deploy, make_preset

ONE_MEMBER = {"validators": 0, "members": 1}
DATA_PATH = "pods.roles.validator.env.BESU_DATA_PATH"
NEEDS_CONSENT = "keys and data, and needs --allow-destructive"
NEW_MEMBER = ("alpha/member-alpha-1", f"removing alpha/member-alpha-1 again would delete its {NEEDS_CONSENT}")


def list_announcements(proposal):
    effects = announce_permanent_changes(proposal).effects
    assert all((each.kind, each.code, each.is_one_way) == ("warning", "permanent-change", True) for each in effects)
    return [(effect.subject, effect.reason) for effect in effects]


def propose_edit(before, after, **options):
    return deploy(make_preset(**before)).propose(make_preset(**after), **options)


def propose_members(count=1):
    return deploy(make_preset()).propose(make_preset({"validators": 1, "members": count}))


def with_exposure(exposure):
    organization = {"name": "alpha", "cluster": "east", "besu": ONE_VALIDATOR, "exposure": exposure}
    return {"access": "public", "organizations": [organization]}


@pytest.mark.parametrize(
    ("effect", "kind", "remark"),
    [
        pytest.param(make_effect("channel-created", "a", "it"), "warning", ", and can never be deleted", id="note"),
        pytest.param(make_effect("user-revoked", "a", "it", "risk"), "risk", ", which cannot be undone", id="guarded"),
        pytest.param(make_effect("organization-leaves", "beta", "it"), "warning", "", id="names an added organization"),
        pytest.param(
            make_effect("member-joins", "alpha", "it"),
            "warning",
            "; it keeps those blocks even if it leaves again",
            id="existing organization joins",
        ),
    ],
)
def test_an_effect_that_lasts_says_so_once(effect, kind, remark):
    marked = mark_lasting(effect, {"beta"})
    assert marked == replace(effect, kind=kind, reason=f"it{remark}", is_one_way=True)
    assert mark_lasting(marked, {"beta"}) == marked


def test_only_an_existing_organization_is_warned_about_joining_a_channel():
    proposal = deploy(make_preset()).propose(make_preset(ONE_VALIDATOR, ONE_MEMBER))
    effects = [
        make_effect(code, name, "it")
        for code, name in [("member-joins", "alpha"), ("member-joins", "beta"), ("other", "")]
    ]
    reworded = announce_permanent_changes(replace(proposal, effects=tuple(effects))).reworded_effects
    assert reworded == [mark_lasting(effects[0]), *effects[1:]]


def test_new_nodes_are_announced_together():
    names = ("alpha/member-alpha-1", "alpha/member-alpha-2")
    assert list_announcements(propose_members()) == [NEW_MEMBER]
    assert list_announcements(propose_members(2)) == [
        (", ".join(names), f"removing {' and '.join(names)} again would delete their {NEEDS_CONSENT}")
    ]


def test_a_new_organization_stands_for_its_nodes():
    proposal = deploy(make_preset()).propose(make_preset(ONE_VALIDATOR, ONE_MEMBER))
    assert list_announcements(proposal) == [("beta", f"removing beta again would delete its {NEEDS_CONSENT}")]


@pytest.mark.parametrize(
    ("effects", "subject"),
    [
        pytest.param(
            [make_effect("other", "a", "it")], "alpha/member-alpha-1, alpha/signer", id="nothing is permanent"
        ),
        pytest.param(
            [Effect(kind="warning", is_one_way=True)], "alpha/member-alpha-1, alpha/signer", id="nothing is named"
        ),
        pytest.param([make_effect("channel-created", "a", "it")], "alpha/member-alpha-1", id="a change is permanent"),
    ],
)
def test_a_release_with_keys_but_no_volume_is_left_out_beside_a_permanent_change(effects, subject):
    proposal = propose_members()
    signer = replace(proposal.plan.step("east/alpha-bes/genesis"), id="east/alpha-bes/signer", release="signer")
    plan = replace(proposal.plan, steps=(*proposal.plan.steps, signer))
    assert [name for name, _ in list_announcements(replace(proposal, plan=plan, effects=tuple(effects)))] == [subject]


@pytest.mark.parametrize("kind", ["found", "never"])
def test_nothing_is_announced_for_a_new_ledger_or_a_refused_change(kind):
    effects = (make_effect("other", "a", "it"), Effect(kind=kind))
    assert announce_permanent_changes(replace(propose_members(), effects=effects)) == Additions()


def test_nothing_is_announced_without_a_state_before_and_after():
    assert announce_permanent_changes(ReleaseModel().propose(make_preset())) == Additions()
    assert announce_permanent_changes(replace(propose_members(), new_record=None)) == Additions()


@pytest.mark.parametrize("has_completed", [True, False])
def test_there_is_no_way_back_to_a_network_that_has_never_run(has_completed):
    proposal = propose_members()
    record = replace(proposal.last.record, is_complete=False, completed=make_preset() if has_completed else None)
    assert (
        list_announcements(replace(proposal, last=replace(proposal.last, record=record)))
        == [NEW_MEMBER] * has_completed
    )


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param({}, {}, [], id="unchanged"),
        pytest.param({}, {"pods": {"labels": {"team": "a"}}}, [], id="reversible"),
        pytest.param({"access": "public"}, {}, [], id="access can be widened again"),
        pytest.param(
            with_exposure("open"),
            with_exposure("closed"),
            [("alpha", "alpha cannot be reopened after being closed")],
            id="closed",
        ),
        pytest.param(
            {"gateway": "ambassador"},
            {},
            [
                (
                    "gateway.type",
                    "the change to gateway.type cannot be undone. On the way back, this gateway's routes are part of the "
                    "nodes' releases, so they cannot be checked before the DNS switch",
                )
            ],
            id="refused",
        ),
        pytest.param(
            {},
            {"pods": {"roles": {"validator": {"env": {"BESU_DATA_PATH": "/data/other"}}}}},
            [
                (
                    DATA_PATH,
                    "this change can only be undone with --allow-destructive BESU_DATA_PATH. On the way back, "
                    f"{DATA_PATH}: without its previous value, the nodes would not find their current data",
                )
            ],
            id="needs consent",
        ),
    ],
)
def test_an_obstacle_on_the_way_back_is_announced(before, after, expected):
    assert list_announcements(propose_edit(before, after)) == expected


def test_a_warning_on_the_way_back_is_no_obstacle():
    def with_channels(*names):
        platform = {"type": "fabric", "channels": [{"name": name} for name in names]}
        return make_preset({"orderers": 1, "peers": 1}, ledger="fabric", platform=platform)

    proposal = deploy(with_channels("trade")).propose(with_channels("trade", "bills"))
    assert list_announcements(replace(proposal, effects=())) == []


@pytest.mark.parametrize("is_announced", [False, True])
def test_a_fork_can_only_be_undone_with_a_new_ledger(is_announced):
    proposal = propose_edit(*({"platform": {"type": "besu", "evm_version": fork}} for fork in ("shanghai", "cancun")))
    effect = Effect("platform.evm_version", kind="warning", is_one_way=is_announced)
    sentence = "the change to platform.evm_version can only be undone with a new ledger. On the way back, a fork cannot be undone"
    assert list_announcements(replace(proposal, effects=(effect,))) == [(effect.path, sentence)] * (not is_announced)

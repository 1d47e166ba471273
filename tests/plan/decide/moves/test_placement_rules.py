"""Which commands may use a copy or a former member of the network, and what their refusals tell the user."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.moves import placement_rules
from bevel_tui.plan.observed.cluster_identities import Home
from bevel_tui.plan.observed.placement import SiteStanding, Standing, find_standing
from bevel_tui.plan.observed.stored_records import StoredHistory
from tests.plan.decide.moves.editable_model import deploy
from tests.plan.decide.moves.move_stages import BACKUP_COMMAND, after_drill, after_move, before_move, plan_in
from tests.plan.decide.removals.shrinking_networks import NEIGHBOURS

LIVE_BACKUP = "To back up the live data, use the network's current preset and contexts."


def read_site(model, context):
    return model.search("pay", context).site


def judge(model, context, *others):
    """Return the standing of a context's cluster, given the records in the other contexts."""
    return find_standing(read_site(model, context), [read_site(model, other) for other in others])


def after_cleanup():
    site = read_site(after_move(), "old")
    return find_standing(replace(site, history=StoredHistory(successor=Home("new", 1), former_name="west")), ())


def dispute_west():
    model = before_move()
    model.record_homes("east", east=Home("east"), west=Home("new"))
    return model


@pytest.mark.parametrize(
    ("stage", "context", "command", "consents"),
    [
        pytest.param(before_move, "old", "destroy", [], id="member"),
        pytest.param(after_drill, "new", "deploy", [], id="a-deployment-adopts-a-copy"),
        pytest.param(after_drill, "new", "destroy", [set()], id="no-removal-from-a-copy"),
        pytest.param(after_drill, "new", "back-up", [set()], id="no-backup-of-a-copy"),
        pytest.param(after_move, "old", "back-up", [], id="backup-of-a-retired-cluster"),
        pytest.param(after_move, "old", "deploy", [set()], id="no-deployment-to-a-retired-cluster"),
        pytest.param(dispute_west, "old", "deploy", [{"cluster/west"}], id="a-deployment-settles-a-dispute"),
        pytest.param(dispute_west, "old", "operate", [set()], id="no-other-command-does"),
    ],
)
def test_each_command_accepts_only_some_outsiders(stage, context, command, consents):
    effects = placement_rules.list_misplacements(plan_in(stage(), context, command))
    assert [(effect.cluster, effect.consents) for effect in effects] == [("west", each) for each in consents]


def test_closing_a_network_does_not_adopt_a_copy():
    effects = placement_rules.list_misplacements(plan_in(after_drill(), close=True))
    assert [effect.cluster for effect in effects] == ["west"]


def test_the_refusal_of_a_copy_offers_a_cleanup_and_an_adoption_with_its_kubeconfig():
    standing = judge(after_drill(), "new")
    effect = placement_rules.describe_outsider(replace(standing, site=replace(standing.site, kubeconfig="/spare")))
    assert effect.words == {"problem": "Context new holds a copy of cluster west of network pay."}
    assert effect.remedy.text == (
        "To empty only this cluster: bevel-tui cleanup pay --context new --kubeconfig /spare\n"
        "If it replaces west, deploy first: bevel-tui deploy pay --context west=new --kubeconfig /spare"
    )


def test_after_a_cleanup_only_the_record_of_the_move_is_left_to_delete():
    last_lines = [
        placement_rules.describe_outsider(standing).remedy.text.splitlines()[-1]
        for standing in (judge(after_move(), "old"), after_cleanup())
    ]
    assert last_lines == [
        "To empty only this cluster: bevel-tui cleanup pay --context old",
        "To use this cluster for something else under the name pay, delete the record of the move: "
        "kubectl --context old -n bevel-tui delete configmap bevel-tui-pay.founding",
    ]


def test_a_backup_of_old_data_is_only_offered_while_that_data_exists():
    assert placement_rules.describe_outdated_source(judge(after_move(), "old")).remedy.text == (
        f"{LIVE_BACKUP}\nTo back up the old data in this cluster: {BACKUP_COMMAND}"
    )
    assert placement_rules.describe_outdated_source(after_cleanup()).remedy.text == LIVE_BACKUP


def test_the_backup_command_selects_this_operators_organizations_if_they_are_known():
    site = read_site(deploy(seen_by(NEIGHBOURS, ["alpha"])), "east")
    command = "bevel-tui backup pay --context east{} --to PUBLIC-KEY --volumes copy"
    assert placement_rules.build_backup_command(site).render() == command.format(" --as alpha")
    assert placement_rules.build_backup_command(replace(site, history=StoredHistory())).render() == command.format("")


@pytest.mark.parametrize(
    ("witnesses", "searched", "source", "place"),
    [
        pytest.param(["east"], [], "the records in east", "UID new, context new", id="context-from-a-witness"),
        pytest.param([], [], "its own records", "UID new", id="only-the-mark"),
        pytest.param([], ["east", "new"], "its own records", "UID new, context new", id="context-from-a-search"),
    ],
)
def test_the_reason_says_where_the_cluster_has_moved(witnesses, searched, source, place):
    model = after_move()
    sites = [read_site(model, context) for context in searched]
    effect = placement_rules.describe_outsider(judge(model, "old", *witnesses), sites)
    assert effect.subject == f"context old has UID old, but {source} list west with {place}"


@pytest.mark.parametrize(
    ("uid", "rival", "reason"),
    [
        pytest.param("new", Home("old"), "UID new, but its own records list west with UID old, context old", id="uid"),
        pytest.param("", None, "an unreadable UID, but its own records list west with context old", id="no-uids"),
        pytest.param(
            "new", Home("https://a", 1), "UID new, but its own records list west with server https://a", id="server"
        ),
    ],
)
def test_the_reason_names_what_is_known_about_the_recorded_cluster(uid, rival, reason):
    model = after_drill()
    site = replace(read_site(model, "new"), uid=uid)
    effect = placement_rules.describe_outsider(SiteStanding(site, Standing.COPY, rival), [read_site(model, "east")])
    assert effect.subject == f"context new has {reason}"


def test_the_reason_omits_a_recorded_context_that_now_leads_to_the_copy():
    site = replace(read_site(after_drill(), "new"), context="old")
    effect = placement_rules.describe_outsider(find_standing(site, ()))
    assert effect.subject == "context old has UID new, but its own records list west with UID old"


@pytest.mark.parametrize(
    ("standing", "reason"),
    [
        (Standing.DROPPED, "the preset stored in context east has no cluster west"),
        (
            Standing.NAMESAKE,
            "the records in context old and those in the preset's other clusters don't list each other",
        ),
    ],
    ids=["dropped", "namesake"],
)
def test_a_cluster_without_a_rival_has_its_own_reason(standing, reason):
    model = before_move()
    outsider = SiteStanding(read_site(model, "old"), standing, witness=read_site(model, "east"))
    error = placement_rules.explain_outsiders([outsider], [])
    assert error.details == (reason,)

"""Each organization's part in a run follows from the preset, the last deployment and the command."""

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.attendance import OrganizationStanding, find_attendance, refuse_forgotten_clusters
from bevel_tui.plan.decide.command import Command, make_caching_planner
from bevel_tui.records.errors import Code
from tests.plan.decide.small_networks import (
    FORBIDDEN,
    TWO_MEMBERS,
    WITHOUT_BETA,
    add_gamma,
    catch_error,
    deploy,
    make_preset,
    with_record,
)

BOTH = make_preset()
ONLY_ALPHA = make_preset(*WITHOUT_BETA)
AS_ALPHA = seen_by(BOTH, ["alpha"])
AWAY = {"away": {"west": FORBIDDEN}}
SILENT = {**AWAY, "silent": frozenset({"west"})}


@pytest.mark.parametrize(
    ("network", "applied", "options", "standing"),
    [
        (BOTH, None, {}, "PRESENT"),
        (BOTH, AS_ALPHA, {}, "PRESENT"),
        (AS_ALPHA, None, SILENT, "FOREIGN"),
        (BOTH, None, SILENT, "SILENT"),
        (BOTH, None, {**AWAY, "left_alone": ("beta",)}, "UNREACHABLE"),
        (BOTH, None, {"left_alone": ("beta",)}, "LEFT_OUT"),
        (ONLY_ALPHA, BOTH, {}, "LEAVING"),
        (ONLY_ALPHA, BOTH, {"left_alone": ("beta",)}, "LEFT_OUT"),
        (ONLY_ALPHA, AS_ALPHA, {}, "FOREIGN"),
        (ONLY_ALPHA, AS_ALPHA, {"forgotten": ("west",)}, "LOST"),
    ],
)
def test_each_organization_has_one_standing(network, applied, options, standing):
    attendance = find_attendance(network, applied, Command("deploy", **options))
    assert attendance.standings == {"alpha": OrganizationStanding.PRESENT, "beta": OrganizationStanding[standing]}
    assert not attendance.is_present(None)


@pytest.mark.parametrize(
    ("network", "options", "silent", "skipped"),
    [
        (BOTH, SILENT, {"west"}, {"west"}),
        (BOTH, AWAY, set(), {"west"}),
        (AS_ALPHA, {}, set(), set()),
        (make_preset(*add_gamma(cluster="west", members=1)), {"left_alone": ("beta",)}, set(), set()),
    ],
    ids=["silent", "unreachable", "another-operators", "shared-with-a-present-one"],
)
def test_a_cluster_is_skipped_if_none_of_our_organizations_there_is_present(network, options, silent, skipped):
    attendance = find_attendance(network, None, Command("deploy", **options))
    assert (attendance.silent_clusters, attendance.skipped_clusters) == (silent, skipped)


def test_only_a_deployment_that_uses_a_forgotten_cluster_is_refused():
    refuse_forgotten_clusters(BOTH, Command("destroy", forgotten=("west",)))
    refuse_forgotten_clusters(ONLY_ALPHA, Command("deploy", forgotten=("west",)))
    error = catch_error(deploy(BOTH).propose, BOTH, forgotten=("west",))
    assert error.code == Code.USAGE
    assert error.message == "The preset still uses cluster west, which you passed to --forget-cluster."


def test_a_command_reuses_a_plan_only_for_the_same_preset_and_participants():
    proposal = deploy(BOTH).propose(BOTH)
    without_beta = with_record(proposal, absent=frozenset({"beta"})).former_state
    planner = make_caching_planner()
    plan = planner(BOTH, proposal.former_state)

    assert planner(BOTH, proposal.former_state) is plan
    assert planner(BOTH, without_beta) is not plan
    assert planner(make_preset(TWO_MEMBERS), None).steps != plan.steps

"""Deleting a restriction's line during an unfinished deployment doesn't reopen the nodes that it has already closed."""

import pytest

from tests.plan.decide.small_networks import PUBLIC, TWO_MEMBERS, deploy, list_refused, make_preset

AUTHENTICATION = ("pods.roles.member.env.BESU_RPC_WS_AUTHENTICATION_ENABLED", "true")
RANGES = ("exposure.source_ranges", ["203.0.113.0/24"])


@pytest.mark.parametrize("nodes", [(TWO_MEMBERS,), ()], ids=["alone", "with-a-removal"])
@pytest.mark.parametrize(
    ("access", "restriction"),
    [
        ("public", ("access", "members")),
        ("public", RANGES),
        ("members", ("exposure.rpc", "none")),
        ("members", AUTHENTICATION),
    ],
    ids=["access", "source-ranges", "rpc", "protection"],
)
def test_omitting_the_restriction_of_an_unfinished_run_needs_consent(access, restriction, nodes):
    """A run that removes something keeps the earlier preset in its record, until the removal is over."""
    allowed = ("member-beta-2",)
    restricted = make_preset(*nodes, restriction)
    model = deploy(make_preset(("access", access), TWO_MEMBERS)).begin(restricted, allowed=allowed)

    assert list_refused(model.propose(make_preset(*nodes), allowed=allowed)) == [("access-widens", "access")]
    assert model.propose(restricted, allowed=allowed).error is None


def test_an_unfinished_removal_without_a_restriction_is_undone_without_consent():
    former = make_preset(PUBLIC, TWO_MEMBERS)
    model = deploy(former).begin(make_preset(PUBLIC), allowed=("member-beta-2",))
    assert model.propose(former).error is None


@pytest.mark.parametrize("restriction", [("access", "members"), AUTHENTICATION], ids=["access", "protection"])
def test_a_repair_beside_an_unfinished_restriction_needs_no_consent(restriction):
    restricted = make_preset(PUBLIC, restriction)
    model = deploy(make_preset(PUBLIC, TWO_MEMBERS)).begin(restricted, allowed=("member-beta-2",))
    assert model.propose(restricted, only_repairs=True).error is None


def test_a_widening_is_reported_once_and_names_the_unfinished_deployment_only_if_that_has_the_restriction():
    model = deploy(make_preset()).begin(make_preset(("exposure.rpc", "none"), RANGES))
    effects = model.propose(make_preset(("exposure.rpc", "public"), PUBLIC)).effects
    widenings = [effect for effect in effects if effect.code == "access-widens"]
    assert [(one.subject, one.reason.startswith("compared with the unfinished deployment, ")) for one in widenings] == [
        ("access", False),
        ("exposure.rpc", False),
        ("platform.node_allowlist", False),
        ("exposure.source_ranges", True),
    ]

"""Which variables in a preset are announced or refused, depending on what the nodes already run with."""

import pytest

from bevel_tui.plan.decide.option_effects import OPTION_KEPT, add_option_effects
from tests.plan.decide.small_networks import (
    WITHOUT_BETA,
    EditableModel,
    add_gamma,
    deploy,
    make_fabric,
    make_preset,
)

BREAKS = ("option-breaks-node", "risk", "BESU_DATA_PATH")
TOLERATED = ("option-breaks-node", "warning", "")
WIDENS = ("access-widens", "risk", "access")
REPLACED = ("option-replaced", "warning", "")
PATH_REMOVED = ("data-path-removed", "risk", "BESU_DATA_PATH")


def set_env(name, value, place=""):
    return f"{place}pods.roles.member.env.BESU_{name}", value


SUBFOLDER = set_env("DATA_PATH", "/data/besu/chain")
OUTSIDE = set_env("DATA_PATH", "/elsewhere")
GRAPHQL = set_env("GRAPHQL_HTTP_ENABLED", "true")
LOGIN = set_env("RPC_WS_AUTHENTICATION_ENABLED", "true")
NO_LOGIN = set_env("RPC_WS_AUTHENTICATION_ENABLED", "false")
ADMIN = set_env("RPC_WS_API", "ETH,ADMIN")
GAMMA = add_gamma(members=1)


def judge(model, *changes):
    """Return the effects of the options, and how many settings are reported as kept."""
    planned = model.propose(make_preset(*changes), "read")
    judged = add_option_effects(planned)
    effects = [(effect.code, effect.kind, effect.name) for effect in judged.effects[len(planned.effects) :]]
    return effects, sum(notice.code == OPTION_KEPT for notice in judged.notices)


@pytest.mark.parametrize(
    ("setting", "effect"),
    [
        (OUTSIDE, BREAKS),
        (SUBFOLDER, TOLERATED),
        (set_env("DATA_PATH", {"env": "SECRET"}), TOLERATED),
        (GRAPHQL, WIDENS),
        (set_env("IDENTITY", "name"), ("option-ignored", "warning", "")),
    ],
    ids=["breaks", "valid-at-creation", "secret", "widens", "ignored"],
)
def test_a_new_network_is_refused_for_what_certainly_breaks_or_opens_a_node(setting, effect):
    assert judge(EditableModel(), setting) == ([effect], 0)


EDITS = {
    "new-data-path": ([], [SUBFOLDER], [BREAKS], 0),
    "same-data-path": ([SUBFOLDER], [SUBFOLDER], [], 1),
    "other-data-path": ([SUBFOLDER], [OUTSIDE], [BREAKS], 0),
    "data-path-for-a-new-member": ([SUBFOLDER], [SUBFOLDER, *GAMMA], [BREAKS], 1),
    "data-path-removed": ([SUBFOLDER], [], [PATH_REMOVED], 0),
    "data-path-removed-in-a-new-ledger": ([SUBFOLDER], [("platform.chain_id", 7002)], [], 0),
    "opening-removed": ([GRAPHQL], [], [], 0),
    "opening-for-a-new-member": ([GRAPHQL], [GRAPHQL, *GAMMA], [], 1),
    "other-value-of-an-opening": ([GRAPHQL], [set_env("GRAPHQL_HTTP_ENABLED", "yes")], [WIDENS], 0),
    "second-opening": ([GRAPHQL], [GRAPHQL, ADMIN], [WIDENS], 1),
    "same-apis-in-other-words": ([ADMIN], [set_env("RPC_WS_API", "admin,NET")], [], 0),
    "further-api": ([ADMIN], [set_env("RPC_WS_API", "ADMIN,DEBUG")], [WIDENS], 0),
    "same-apis-on-another-port": ([ADMIN], [set_env("RPC_HTTP_API", "ETH,NET,ADMIN")], [WIDENS], 0),
    "same-apis-in-another-line": ([ADMIN], [set_env("RPC_WS_API", "ADMIN", "clusters.1.")], [], 0),
    "stricter-line-of-a-cluster-removed": (
        [ADMIN, set_env("RPC_WS_API", "ETH", "clusters.1."), *GAMMA],
        [ADMIN, *GAMMA],
        [WIDENS],
        1,
    ),
    "protection-kept": ([LOGIN], [LOGIN], [], 1),
    "protection-removed": ([LOGIN], [], [WIDENS], 0),
    "protection-turned-off": ([LOGIN], [NO_LOGIN], [REPLACED, WIDENS], 0),
    "protection-from-a-secret": ([LOGIN], [set_env("RPC_WS_AUTHENTICATION_ENABLED", {"env": "SECRET"})], [REPLACED], 0),
    "protection-that-was-off": ([NO_LOGIN], [], [], 0),
    "protection-leaves-with-its-nodes": ([LOGIN], WITHOUT_BETA, [], 0),
    "protection-that-this-version-ignores": ([set_env("XP2P_TLS_ENABLED", "true")], [], [], 0),
}


@pytest.mark.parametrize(("before", "after", "effects", "kept_count"), EDITS.values(), ids=EDITS)
def test_an_edit_is_judged_by_what_it_changes_for_the_running_nodes(before, after, effects, kept_count):
    assert judge(deploy(make_preset(*before)), *after) == (effects, kept_count)


@pytest.mark.parametrize(
    ("setting", "effect"), [(OUTSIDE, TOLERATED), (GRAPHQL, ("access-widens", "warning", ""))], ids=["breaks", "widens"]
)
def test_a_setting_that_the_nodes_may_already_have_needs_no_consent(setting, effect):
    unfinished = deploy(make_preset()).begin(make_preset(setting), allowed=("access", "BESU_DATA_PATH"))
    assert judge(unfinished, setting) == ([effect], 0)
    assert judge(deploy(make_preset()).lose_records(), setting) == ([effect], 0)


def test_a_ledger_without_protections_may_drop_any_variable():
    model = deploy(make_fabric(("pods.roles.peer.env.CUSTOM_ENABLED", "true")))
    assert model.propose(make_fabric()).effects == ()

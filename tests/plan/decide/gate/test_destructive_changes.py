"""What a removal destroys, and which values of ``--allow-destructive`` permit it."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gate import destructive_changes
from bevel_tui.plan.decide.gate.destructive_changes import describe_deletions, describe_loss, is_harmless, names_of
from bevel_tui.records.effects import Effect
from bevel_tui.records.steps import KeysStep
from tests.plan.decide.plain_steps import make_namespace, make_release

NODE = make_release("steward-node", kinds=["StatefulSet"])
KEY_JOB = make_release("steward", has_keys=True)
JOB = make_release("vote")
GATEWAY = make_release("haproxy", "edge", origin="gateways", kinds=["StatefulSet"], id="east/gateway")
NAMESPACE = make_namespace("alpha-net", organization="alpha")


def make_keys(node, organization="alpha"):
    return KeysStep(id=f"east/keys/{node}", cluster="east", organization=organization, name="keys", keys="raw")


@pytest.mark.parametrize(
    ("step", "names"),
    [
        (replace(JOB, id=f"remove/{JOB.id}"), {"vote", "alpha-net/vote", "east/alpha-net/vote", "alpha/vote", "alpha"}),
        (GATEWAY, {"east/gateway", "haproxy", "edge/haproxy", "east/edge/haproxy"}),
        (NAMESPACE, {"east/alpha-net", "alpha"}),
    ],
)
def test_a_removal_is_permitted_by_each_name_of_the_step_or_its_organization(step, names):
    assert names_of(step) == names


def test_only_a_ledgers_release_with_keys_or_volumes_is_harmful_to_remove():
    mixed = replace(KEY_JOB, produces=(*JOB.produces, *KEY_JOB.produces))
    steps = [NAMESPACE, GATEWAY, JOB, NODE, mixed]
    assert [step for step in steps if not is_harmless(step)] == [NODE, mixed]


@pytest.mark.parametrize(
    ("node", "removed", "loss"),
    [
        (NODE, [NODE, JOB], "the data in its volumes"),
        (NODE, [KEY_JOB], "its keys and the data in its volumes"),
        (NODE, [replace(KEY_JOB, expects=NODE.expects)], "the data in its volumes"),
        (NODE, [make_keys("steward-node")], "its keys and the data in its volumes"),
        (NODE, [make_keys("steward-node", "beta"), make_keys("other")], "the data in its volumes"),
        (NODE, [replace(NAMESPACE, id=KEY_JOB.id)], "the data in its volumes"),
        (KEY_JOB, [], "its keys"),
        (NAMESPACE, [make_keys("steward-node")], "everything that it contains"),
    ],
    ids=["volumes", "key-job", "other-node", "key-step", "other-keys", "no-release", "own-keys", "namespace"],
)
def test_a_loss_includes_the_keys_that_other_removed_steps_hold(node, removed, loss):
    assert describe_loss(node, removed) == loss


@pytest.mark.parametrize(
    ("step", "staying", "subject", "name", "loss"),
    [
        (NODE, ["beta"], "alpha", "alpha", "its volumes, keys and ledger data"),
        (NODE, ["alpha"], "alpha/steward-node", "steward-node", "the data in its volumes"),
        (GATEWAY, [], "east/edge/haproxy", "haproxy", "the data in its volumes"),
        (NAMESPACE, ["alpha"], "east/alpha-net", "east/alpha-net", "everything that it contains"),
    ],
    ids=["organization-leaves", "organization-stays", "no-organization", "no-release"],
)
def test_a_deletion_suggests_the_narrowest_consent(step, staying, subject, name, loss):
    (deletion,) = describe_deletions([step], staying)
    assert (deletion.action, deletion.subject, deletion.name) == ("delete-data", subject, name)
    assert deletion.reason == f"{subject} would be removed, along with {loss}"


def test_one_consent_covers_a_node_and_the_release_that_created_its_keys():
    keys, node = describe_deletions([KEY_JOB, NODE], ["alpha"])
    assert (keys.name, keys.steps, keys.consents) == ("steward-node", (KEY_JOB.id,), names_of(KEY_JOB) | names_of(NODE))
    assert keys.reason == node.reason
    assert node.reason == "alpha/steward-node would be removed, along with its keys and the data in its volumes"
    assert describe_deletions([NODE], ["alpha"], [make_keys("steward-node")]) == [node]


def test_the_kinds_of_the_effects_tell_what_is_recreated():
    moved, founded = Effect(kind="move", name="beta"), Effect(kind="found", name="genesis")
    assert destructive_changes.list_moved([moved, founded]) == {"beta"}
    assert destructive_changes.starts_new_ledger([moved, founded])
    assert not destructive_changes.starts_new_ledger([moved])

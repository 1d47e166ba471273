"""The preset's `env` for roles and chaincodes."""

from __future__ import annotations

import pytest

from bevel_tui.plan.build import build
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import SecretStep, SecretValue
from tests.plan.planned_pods import find_pods, list_containers, list_releases, make_chaincodes, make_network


def find_variable(network, name):
    """Its entries, by the names of the containers that have it."""
    return {
        container["name"]: variable.get("value", variable.get("valueFrom"))
        for pod in find_pods(network).values()
        for container in list_containers(pod)
        for variable in container.get("env", ())
        if variable["name"] == name
    }


def test_a_chaincode_gets_texts_and_secrets():
    network = make_chaincodes({"PRICE": "$(a)", "LIMIT": 5, "API_TOKEN": {"env": "TOKEN"}})
    assert (find_variable(network, "PRICE"), find_variable(network, "LIMIT")) == (
        {"asset-1": "$$(a)"},
        {"asset-1": "5"},
    )
    reference = find_variable(network, "API_TOKEN")["asset-1"]["secretKeyRef"]
    secrets = [step for step in build(network).steps if isinstance(step, SecretStep) and step.name == reference["name"]]
    assert {secret.data for secret in secrets} == {((reference["key"], SecretValue(env="TOKEN")),)}


def test_a_changed_variable_changes_only_the_server():
    before, after = (list_releases(make_chaincodes(env)) for env in ({}, {"MODE": "fast"}))
    assert {new.release for old, new in zip(before, after, strict=True) if old.values != new.values} == {"cc-asset"}


@pytest.mark.parametrize(
    "env",
    [{"DB_PASSWORD": "plain"}, {"A": 1.10}, {"A": None}, {"A": {"name": "B"}}, {"A B": "c"}, {"CHAINCODE_ID": "a"}],
)
def test_bad_variables_are_refused(env):
    with pytest.raises(BevelError) as refusal:
        build(make_chaincodes(env))
    assert refusal.value.code == Code.PRESET_INVALID
    assert [detail for detail in refusal.value.details if "env" in detail] == list(refusal.value.details)


def test_only_the_main_container_of_a_role_gets_them():
    def state(**env):
        return {"roles": {"peer": {"env": env}}}

    network = make_network(cluster={"pods": state(KEY={"file": "key"})}, pods=state(KEY={"env": "KEY"}, TIMEOUT="90s"))
    assert find_variable(network, "TIMEOUT") == {"peer0": "90s"}
    secrets = {step.data for step in build(network).steps if isinstance(step, SecretStep) and step.name == "peer0-env"}
    assert secrets == {(("peer0.KEY", SecretValue(file="key")),)}


def test_a_chaincode_overrides_its_role():
    network = make_chaincodes({"MODE": "own"}, {"MODE": "shared"})
    assert find_variable(network, "MODE") == {"asset-1": "own", "other-1": "shared"}

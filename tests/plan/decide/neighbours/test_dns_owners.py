"""Two environments with one zone and one owner ID would delete each other's DNS records, so the second is refused."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.neighbours.dns_owners import refuse_taken_owner_ids
from bevel_tui.plan.observed import stored_records
from tests.plan.decide.effects.release_model import ONE_VALIDATOR, deploy, make_preset, read_last_deployment
from tests.plan.decide.gateways.neighbour_plans import (
    change_step,
    find_refusal,
    list_steps,
    make_stage,
    share,
    with_external_dns,
)

CONTROLLER_ID = "east/external-dns/external-dns"
REFUSAL = (
    "Network trade also runs in context prod, with the external-dns owner ID trade-east. "
    "This cluster would delete the records of prod.zone.test. Nothing was changed."
)


def make_environment(context, domain=None, mode="external-dns", **settings):
    dns = {"mode": mode, "external_dns": {"provider": "aws", "zone": "zone.test", **settings}}
    return make_preset(cluster={"context": context, "domain": domain or f"{context}.zone.test"}, dns=dns)


def check(network=None, model=None, *, former=None, steps=None, **fields):
    model = model or deploy(make_environment("prod"))
    model.responding = ("empty", "prod")
    if former is not None:
        fields["last"] = replace(read_last_deployment(make_preset(), applied=former), steps=list_steps(former))
    error = find_refusal(
        refuse_taken_owner_ids, model.make_proposal(network or make_environment("test"), steps, **fields)
    )
    return error and error.message


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        pytest.param({}, REFUSAL, id="same zone and ID"),
        pytest.param({"owner": "test"}, None, id="own ID"),
        pytest.param({"zone": "test.zone.test"}, None, id="own zone"),
        pytest.param({"zone": None, "domain": "zone.test"}, None, id="no zone"),
        pytest.param({"domain": "prod.zone.test"}, None, id="replaces that cluster"),
        pytest.param({"context": "prod", "domain": "new.zone.test"}, None, id="is that cluster"),
    ],
)
def test_a_new_controller_may_not_take_another_environments_records_for_its_own(settings, expected):
    assert check(make_environment(**{"context": "test", **settings})) == expected


@pytest.mark.parametrize(
    ("former", "expected"),
    [
        pytest.param({}, None, id="unchanged"),
        pytest.param({"owner": "test"}, REFUSAL, id="ID dropped"),
        pytest.param({"zone": None}, REFUSAL, id="zone added"),
        pytest.param({"mode": "manual"}, REFUSAL, id="controller added"),
    ],
)
def test_only_a_change_is_refused(former, expected):
    assert check(former=make_environment("test", **former)) == expected


@pytest.mark.parametrize(
    "changes", [{"managed": False}, {"cluster": "west"}], ids=["another operator's", "not connected"]
)
def test_only_this_runs_controllers_are_checked(changes):
    assert check(steps=change_step(list_steps(make_environment("test")), CONTROLLER_ID, **changes)) is None


def test_a_guest_does_not_choose_the_owner_id():
    assert check(shared=share(make_stage(**with_external_dns()))) is None


def test_a_network_without_external_dns_endangers_no_records():
    assert check(make_preset()) is None


def test_an_environment_without_external_dns_has_no_records_to_lose():
    assert check(model=deploy(make_environment("prod", mode="manual"))) is None


def test_a_stopped_environment_has_no_records_to_lose():
    model = deploy(make_environment("prod"))
    model.stop(make_environment("prod"))
    assert check(model=model) is None


def test_an_unreadable_environment_is_skipped():
    model = deploy(make_environment("prod"))
    inventory = model.objects_in("prod")[stored_records.inventory_ref("trade")]
    model.add({**inventory, "data": {**inventory["data"], stored_records.NETWORK_KEY: "kind: Unknown"}}, cluster="prod")
    assert check(model=model) is None


def test_only_the_cluster_that_was_found_is_compared():
    # the environment's cluster east is in a context that does not respond
    clusters = [
        {"name": "east", "context": "hidden", "domain": "east.zone.test"},
        {"name": "west", "context": "prod", "domain": "west.zone.test"},
    ]
    other = make_preset(ONE_VALIDATOR, {"validators": 0, "members": 1}, clusters=clusters, **with_external_dns())
    assert check(model=deploy(other)) is None

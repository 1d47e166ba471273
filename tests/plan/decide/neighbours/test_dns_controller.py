"""One external-dns serves all networks in its cluster, so no network may expect settings that it would ignore."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.neighbours.dns_controller import compare_settings, keep_owner_ids
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import NETWORK
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import ReleaseModel, find_step, make_preset, read_last_deployment
from tests.plan.decide.gateways.neighbour_plans import (
    change_step,
    list_steps,
    make_neighbour,
    make_stage,
    share,
    with_external_dns,
)

CONTROLLER_ID = "east/external-dns/external-dns"
RELYING = {"dns": {"mode": "external-dns"}}


def make_trade(**settings):
    return make_preset(**with_external_dns(**settings))


def make_other(**settings):
    return make_stage(**with_external_dns(**settings))


def compare(network, shared, former=None, *, steps=None, model=None):
    """Return the warnings, or the refusal and its remedy."""
    fields = {"shared": shared}
    if former is not None:
        fields["last"] = replace(read_last_deployment(make_preset(), applied=former), steps=list_steps(former))
    try:
        notices = list(compare_settings((model or ReleaseModel()).make_proposal(network, steps, **fields)))
    except BevelError as error:
        assert error.code is Code.GATEWAY_SHARED
        return f"{error.message} {error.remedy}"
    assert all((each.level, each.cluster, each.code) == ("warning", "east", "external-dns-differs") for each in notices)
    return [notice.text for notice in notices]


def describe_difference(names, values, conclusion=" Nothing was changed."):
    return (
        f"Network stage installed external-dns in cluster east with different settings: {names}.{conclusion} "
        f"Match that network's `dns.external_dns` ({values}), or set `dns.mode: manual`."
    )


@pytest.mark.parametrize(
    ("own", "installed", "expected"),
    [
        pytest.param({}, {}, [], id="same"),
        pytest.param({"args": ["--a", "--b"]}, {"args": ["--b", "--a"]}, [], id="arguments in another order"),
        pytest.param({"owner": "stage"}, {}, [], id="same owner ID"),
        pytest.param({"owner": "mine"}, {}, describe_difference("`owner`", "owner: omitted"), id="owner"),
        pytest.param({}, {"args": ["--token=word"]}, describe_difference("`args`", "args: the same"), id="arguments"),
        pytest.param(
            {"provider": "google", "credentials": "mine"},
            {},
            describe_difference("`provider` and `credentials`", "provider: aws, credentials: omitted"),
            id="provider and credentials",
        ),
    ],
)
def test_a_new_guest_must_match_the_installed_settings(own, installed, expected):
    assert compare(make_trade(**own), share(make_other(**installed))) == expected


def test_a_guest_is_only_warned_about_settings_that_it_does_not_change():
    shared = share(make_other(credentials="new", policy="upsert-only"))
    difference = ("`credentials` and `policy`", "credentials: new, policy: upsert-only")
    assert compare(make_trade(), shared, make_trade()) == [describe_difference(*difference, conclusion="")]
    assert compare(make_trade(), shared, make_trade(credentials="new")) == describe_difference(*difference)


def test_a_guest_that_starts_to_install_external_dns_must_match_it():
    former = make_preset(dns={"mode": "manual", "external_dns": {"provider": "aws"}})
    assert compare(make_trade(), share(make_other(credentials="new")), former) == describe_difference(
        "`credentials`", "credentials: new"
    )


def test_another_provider_is_never_tolerated_in_a_guest():
    assert compare(make_trade(), share(make_other(provider="google")), make_trade()) == describe_difference(
        "`provider`", "provider: google"
    )


def describe_warning(names):
    return [
        f"external-dns in cluster east also manages the records of network stage, with this preset's {names}. "
        "Set the same `dns.external_dns` in both presets."
    ]


PROVIDER_IS_NEEDED = (
    "Network stage also uses external-dns in cluster east, and needs its current provider. Nothing was changed. "
    "First deploy network stage without `dns.external_dns`. Its records stay in place."
)


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param({}, {}, [], id="same"),
        pytest.param({}, {"credentials": "new"}, describe_warning("`credentials`"), id="credentials"),
        pytest.param({}, {"owner": "mine"}, describe_warning("`owner`"), id="owner"),
        pytest.param({}, {"provider": "google"}, PROVIDER_IS_NEEDED, id="provider"),
        pytest.param(
            {"provider": "google"}, {"provider": "google"}, describe_warning("`provider`"), id="provider differed"
        ),
        pytest.param({"provider": "google"}, {}, [], id="provider now matches"),
    ],
)
def test_the_owner_may_change_everything_but_the_provider(before, after, expected):
    assert compare(make_trade(**after), share(make_other(), owner="trade"), make_trade(**before)) == expected


def test_a_guest_does_not_answer_for_another_guest():
    third = make_stage(name="test", **with_external_dns(provider="google"))
    assert compare(make_trade(), share(make_other(), third)) == []


def test_unknown_or_foreign_settings_are_not_compared():
    neighbour = make_neighbour(make_other(provider="google"))
    assert compare(make_trade(), share(replace(neighbour, preset=None))) == []
    assert (
        compare(
            make_trade(), share(neighbour), steps=change_step(list_steps(make_trade()), CONTROLLER_ID, managed=False)
        )
        == []
    )


# ---------------------------------------------------------------- networks that rely on another's external-dns


def run_controllers(count):
    model = ReleaseModel()
    pod = {"containers": [{"name": "external-dns", "image": "registry.k8s.io/external-dns/external-dns:v0.21.0"}]}
    model.add(
        *(make_object("Deployment", f"dns-{number}", spec={"template": {"spec": pod}}) for number in range(count))
    )
    return model


def test_a_network_that_installs_external_dns_too_adds_its_own_domain():
    assert compare(make_trade(), share(make_other()), model=run_controllers(1)) == []


def test_a_new_domain_is_refused_if_the_only_external_dns_ignores_it():
    shared = share(make_stage(name="test", **with_external_dns()), make_other())
    assert compare(make_preset(**RELYING), shared, make_preset(), model=run_controllers(1)) == (
        "The only external-dns in cluster east belongs to network stage, and does not manage east.trade.test. Nothing was "
        "changed. Add the same `dns.external_dns` as in network stage, or set `dns.mode: manual`."
    )


@pytest.mark.parametrize(
    "case", ["one of two serves it", "not new", "another controller", "nobody's controller", "manual", "no domain"]
)
def test_a_domain_that_may_be_served_is_accepted(case):
    network = make_preset(**RELYING)
    serving = make_stage(name="test", **with_external_dns(zone="trade.test"))
    options = {
        "one of two serves it": {"shared": share(make_other(), serving)},
        "not new": {"former": network},
        "another controller": {"model": run_controllers(2)},
        "nobody's controller": {"shared": share(make_stage())},
        "manual": {"network": make_preset()},
        "no domain": {"steps": change_step(list_steps(network), "east/dns", domain="")},
    }[case]
    assert compare(**{"network": network, "shared": share(make_other()), "model": run_controllers(1), **options}) == []


# ---------------------------------------------------------------- the owner ID


def plan_owner_id(network, *, installed="first-east", label="first", cluster="east", **fields):
    model = ReleaseModel()
    step = replace(find_step(network, CONTROLLER_ID), cluster=cluster)
    if installed is not None:
        model.install(replace(step, values={"txtOwnerId": installed}), labels={NETWORK: label} if label else {})
    (kept,) = keep_owner_ids(model.make_proposal(network, **fields), (step,))
    assert replace(kept, values={**kept.values, "txtOwnerId": step.values["txtOwnerId"]}) == step
    return kept.values["txtOwnerId"]


@pytest.mark.parametrize(
    ("options", "owner_id"),
    [
        pytest.param({}, "first-east", id="installed"),
        pytest.param({"installed": None}, "trade-east", id="not installed"),
        pytest.param({"installed": ""}, "trade-east", id="installed without an ID"),
        pytest.param({"label": None}, "trade-east", id="installed by another tool"),
        pytest.param({"cluster": "west"}, "trade-east", id="not connected"),
        pytest.param({"command": "destroy"}, "trade-east", id="not deployed"),
    ],
)
def test_external_dns_keeps_the_owner_id_of_its_records(options, owner_id):
    assert plan_owner_id(make_trade(), **options) == owner_id


@pytest.mark.parametrize(("owner", "owner_id"), [("trade", "mine-east"), ("stage", "first-east")])
def test_only_the_network_that_manages_external_dns_can_state_another_owner_id(owner, owner_id):
    assert plan_owner_id(make_trade(owner="mine"), shared=share(make_other(), owner=owner)) == owner_id

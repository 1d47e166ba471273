"""Answers: proposals that every rule accepts, nothing lost on the way back, presets that come out as they went in."""

from __future__ import annotations

import itertools

import pytest

from bevel_tui import api
from bevel_tui.network import load, save, shipped
from bevel_tui.network import save as annotate
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.needed_ranges import RANGES_PATH
from bevel_tui.network.wizard import choices as platforms
from bevel_tui.network.wizard import questions as sections
from bevel_tui.network.wizard.answers import ACCESS, SWITCH, Draft
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.gateways.shared_gateways import join_shared_releases
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.steps import Step
from bevel_tui.records.survey import FoundGateway, SurveyRow
from tests.marks import repeat_except, repeated
from tests.sampling import sample_presets


def drafted(platform: str = "besu", clusters: int = 2, gateway: str | None = None) -> Draft:
    draft = Draft()
    draft.pick([f"kind-c{i}" for i in range(clusters)])
    draft.set(("platform", "type"), platform)
    draft.set(("clusters", 0, "domain"), "c0.example.com")
    if gateway:
        draft.set(("gateway", "type"), gateway)
    for index in range(clusters if gateway == "gateway-api" else 0):
        draft.set(("clusters", index, "existing_gateway"), {"namespace": "edge", "name": "public"})
    if gateway == "gateway-api" or (gateway == "none" and draft.by_address):  # ranges apply to neither
        draft.set(ACCESS, "everyone")
    elif draft.needs_ranges:
        draft.set(RANGES_PATH, ["203.0.113.0/24"])
    return draft


CELLS = [
    (platform, clusters, gateway)
    for platform, clusters in itertools.product(PLATFORMS, (1, 2, 3))
    for gateway, refused in platforms.refusals_by_gateway(platform, clusters).items()
    if refused is None
]


# The gateway does not depend on the number of organizations, so the cells take these numbers in turn.
@pytest.mark.parametrize(
    ("platform", "clusters", "gateway", "organizations"),
    [(*cell, count) for cell, count in zip(CELLS, itertools.cycle([1, None, 5, None]), strict=False)],
)
def test_what_is_proposed_is_a_network(platform: str, clusters: int, gateway: str, organizations: int | None) -> None:
    draft = drafted(platform, clusters, gateway)
    if organizations is not None:
        while len(draft.organizations) < organizations:
            draft.add_organization()
        while len(draft.organizations) > organizations:
            draft.remove_organization(1)
    validation = draft.evaluate()
    assert not validation.errors
    assert validation.network is not None
    assert load.parse(save.dump(validation.network)) == validation.network
    assert load.parse(annotate.dump_with_comments(validation.network)) == validation.network


@pytest.mark.parametrize("platform", PLATFORMS)
@pytest.mark.parametrize("clusters", [1, 3, repeated(7)])
def test_without_a_word_there_is_a_plan(platform: str, clusters: int) -> None:
    draft = drafted(platform, clusters)
    network = draft.evaluate().network
    assert network is not None
    assert {o.cluster for o in network.organizations} == {c.name for c in network.clusters}
    assert api.plan(network).steps


@pytest.mark.parametrize("name", sample_presets(shipped.names()))
def test_a_preset_that_is_opened_gives_the_same_plan(name: str) -> None:
    network = api.load(name)
    draft = Draft.of(network)
    again = draft.evaluate().network
    assert again is not None
    assert api.plan(again).id == api.plan(network).id
    assert load.parse(annotate.dump_with_comments(again)) == again


def test_another_platform_keeps_what_was_said_of_the_first() -> None:
    draft = drafted("besu")
    draft.set(("platform", "chain_id"), 77)
    draft.set(("organizations", 0, "besu", "validators"), 7)
    before = draft.document()
    draft.set(("platform", "type"), "fabric")
    draft.set(("organizations", 0, "fabric", "orderers"), 5)
    assert "besu" not in draft.document()["organizations"][0]
    assert draft.document()["gateway"]["type"] == "haproxy"
    draft.set(("platform", "type"), "besu")
    assert draft.document() == before
    draft.set(("platform", "type"), "fabric")
    assert draft.document()["organizations"][0]["fabric"]["orderers"] == 5


def test_deselected_cluster_keeps_its_answers() -> None:
    draft = drafted(clusters=3)
    draft.set(("clusters", 1, "name"), "middle")
    draft.set(("~", "edge", 1), "existing")
    draft.pick(["kind-c0", "kind-c2"])
    assert draft.get(("~", "edge", 1)) == "install"
    draft.pick(["kind-c0", "kind-c2", "kind-c1"])
    assert draft.get(("clusters", 2, "name")) == "middle"


def test_organizations_follow_a_cluster_that_is_renamed() -> None:
    draft = drafted()
    draft.set(("organizations", 1, "cluster"), "c1")
    draft.set(("clusters", 1, "name"), "west")
    assert draft.document()["organizations"][1]["cluster"] == "west"
    assert draft.evaluate().network is not None


def test_who_moves_takes_name_and_cluster_along() -> None:
    draft = drafted()
    names = [draft.get(("organizations", i, "name")) for i in (0, 1)]
    places = [draft.get(("organizations", i, "cluster")) for i in (0, 1)]
    assert draft.move_organization(1, -1) == 0
    assert [draft.get(("organizations", i, "name")) for i in (1, 0)] == names
    assert [draft.get(("organizations", i, "cluster")) for i in (1, 0)] == places
    assert draft.move_organization(0, -1) == 0


def test_sections_that_are_switched_off_are_kept_aside() -> None:
    draft = drafted()
    draft.set(("~", "keys"), "vault")
    draft.set(("vault", "address"), "https://vault.example.com")
    draft.set(("vault", "token"), {"env": "VAULT_TOKEN"})
    assert draft.evaluate().network.vault is not None  # type: ignore[union-attr]
    draft.set(("~", "keys"), "secrets")
    assert "vault" not in draft.document()
    draft.set(("~", "keys"), "vault")
    assert draft.evaluate().network.vault is not None  # type: ignore[union-attr]


def test_charts_come_from_the_one_source_that_was_chosen() -> None:
    draft = drafted()
    draft.set(("~", "charts"), "path")
    draft.set(("charts", "ledger", "path"), "/srv/bevel")
    draft.set(("~", "charts"), "repository")
    assert any("exactly one" in p.message for p in draft.evaluate().errors)
    draft.set(("charts", "ledger", "repository"), "https://charts.example.com")
    assert draft.document()["charts"] == {"ledger": {"repository": "https://charts.example.com"}}
    draft.set(("~", "charts"), "path")
    assert draft.document()["charts"] == {"ledger": {"path": "/srv/bevel"}}


def test_proposals_follow_what_the_survey_found() -> None:
    draft = Draft()
    draft.pick(["a", "b"])
    gateway = FoundGateway("haproxy", "edge", "front", "192.0.2.1")
    for name in ("a", "b"):
        draft.record_survey_row(
            SurveyRow(context=name, server="", state="reachable", complete=True, provider="EKS", simulated=True, external_dns=True, gateways=(gateway,))
        )  # fmt: skip
    draft.set(("platform", "type"), "fabric")
    draft.set(("~", "edge", 1), "existing")
    network = draft.evaluate().network
    assert network is not None
    assert [c.domain for c in network.clusters] == ["a.example.test", "b.example.test"]
    assert {c.provider for c in network.clusters} == {"aws"}
    assert network.dns.mode == "external-dns"
    assert network.clusters[1].existing_gateway is not None
    assert network.clusters[1].existing_gateway.service == "front"


def test_one_domain_is_the_pattern_of_the_others() -> None:
    draft = drafted(clusters=3)
    assert [draft.get(("clusters", i, "domain")) for i in range(3)] == [f"c{i}.example.com" for i in range(3)]
    draft.set(("clusters", 0, "domain"), "odd.example.com")
    assert draft.get(("clusters", 1, "domain")) is None
    found = draft.evaluate().errors
    assert {sections.section_of(p, draft).id for p in found} == {"names"}


@pytest.mark.parametrize(
    ("context", "name"),
    [
        ("arn:aws:eks:eu-west-1:123456789012:cluster/East_1", "east-1"),
        ("gke_project_europe-west1-b_prod", "prod"),
        ("kind-lab", "lab"),
        ("admin@talos", "talos"),
        ("///", "cluster"),
        ("x" * 90, "x" * 40),
    ],
)
def test_clusters_get_short_names(context: str, name: str) -> None:
    draft = Draft()
    draft.pick([context])
    assert draft.get(("clusters", 0, "name")) == name


@pytest.mark.parametrize(
    ("path", "value", "section"),
    [
        (("clusters", 0, "name"), "East!", "clusters"),
        (("platform", "chain_id"), "many", "platform"),
        (("gateway", "p2p_ports"), "9-1", "gateway"),
        (("organizations", 1, "name"), "orgc0", "names"),
        (("organizations", 0, "besu", "validators"), 60, "organizations"),
        (("dns", "ttl"), 0, "dns"),
        (("dns", "mode"), "rfc2136", "names"),
        (("name",), "No Blanks", "names"),
    ],
)
def test_what_is_wrong_is_said_where_it_is_put_right(path: tuple[str | int, ...], value: object, section: str) -> None:
    draft = drafted()
    draft.set(path, value)
    validation = draft.evaluate()
    assert validation.network is None
    assert validation.errors
    assert section in {sections.section_of(problem, draft).id for problem in validation.errors}
    draft.set(path, None)
    assert draft.evaluate().network is not None


def test_a_secret_itself_is_refused_and_never_repeated() -> None:
    draft = drafted()
    draft.set(("~", "keys"), "vault")
    draft.set(("vault", "address"), "https://vault.example.com")
    token = next(f for f in sections.SECTIONS["keys"].list_fields(draft) if f.path == ("vault", "token"))
    draft.set(token.path, token.read("s.hunter2"))
    problems = draft.evaluate().at(token.path)
    assert problems
    assert "hunter2" not in " ".join(p.message for p in problems)
    draft.set(token.path, token.read("env:VAULT_TOKEN"))
    assert not draft.evaluate().errors


@pytest.mark.parametrize(
    ("contexts", "clusters", "organizations"),
    [
        (["acme-prod", "globex-prod"], ["acme-prod", "globex-prod"], ["acme", "globex"]),
        (["acme-prod", "acme-staging"], ["acme-prod", "acme-staging"], ["acme", "acme2"]),
        (["sandbox-1", "sandbox-2"], ["sandbox-1", "sandbox-2"], ["sandbox1", "sandbox2"]),
        (["gke_project_europe-west1-b_prod"], ["prod"], ["org", "org2"]),
        (["bevel-east", "bevel-west"], ["east", "west"], ["supplychain", "carrier"]),
    ],
)
def test_names_come_from_the_contexts_unless_the_wizard_made_those_up(contexts, clusters, organizations) -> None:
    draft = Draft()
    draft.pick(contexts)
    assert (draft.list_names("clusters"), draft.list_names("organizations")) == (clusters, organizations)


def test_a_domain_that_begins_with_the_organization_is_a_pattern_too() -> None:
    draft = Draft()
    draft.pick(["acme-prod", "globex-prod"])
    draft.set(("clusters", 0, "domain"), "acme.trade.org")
    assert draft.get(("clusters", 1, "domain")) == "globex.trade.org"


def test_a_draft_of_version_0_12_keeps_the_names_that_it_refers_to() -> None:
    tree = {
        "gateway": {},
        "clusters": [{"context": "sandbox-1", "domain": "east.acme.org"}, {"context": "sandbox-2"}],
        "organizations": [{}, {"cluster": "west"}],
        "dns": {},
    }
    settings = {"fabric": {"channels": [{"name": "own", "participants": ["supplychain", "carrier"]}]}}
    draft = Draft()
    draft.restore(
        {
            "tree": tree,
            "platform": "fabric",
            "settings": settings,
            "switches": [],
            "is_new": True,
            "has_exposure": False,
        }
    )
    draft.restore(draft.export())
    homes = [(one.name, one.cluster) for one in draft.evaluate().network.organizations]
    assert homes == [("supplychain", "east"), ("carrier", "west")]


@pytest.mark.parametrize("platform", repeat_except(PLATFORMS, "besu", "fabric", "indy"))
def test_proposals_for_more_networks_do_not_collide(platform: str) -> None:
    """Three networks on the same simulated clusters, each with nothing but proposals."""
    plans: list[tuple[str, tuple[Step, ...]]] = []
    organizations = ()
    for _ in range(3):
        draft = Draft()
        for context in ("sandbox-1", "sandbox-2"):
            names = tuple(name for name, _ in plans)
            draft.record_survey_row(
                SurveyRow(
                    context=context, server="https://s", simulated=True, networks=names, organizations=organizations
                )
            )
        draft.pick(["sandbox-1", "sandbox-2"])
        draft.set(("platform", "type"), platform)
        network = draft.evaluate().network
        assert network is not None, draft.evaluate().errors
        neighbours = {
            cluster.name: tuple(
                Neighbour(name, tuple(step for step in other_steps if step.cluster == cluster.name))
                for name, other_steps in plans
            )
            for cluster in (network.clusters if plans else ())
        }
        shared = OtherNetworks(neighbours)
        steps = build(network, RecordedState.of(network, shared.list_used_ports())).steps
        join_shared_releases(steps, shared, network.name)  # raises an error if the networks collide
        plans.append((network.name, steps))
        organizations += tuple(organization.name for organization in network.organizations)
    assert len({name for name, _ in plans}) == 3


def test_clusters_without_a_domain_get_names_with_addresses() -> None:
    draft = Draft()
    draft.pick(["kind-east", "kind-west"])
    draft.set((SWITCH, "reach"), "token")
    assert draft.evaluate().errors
    draft.set((sections.SWITCH, "names"), "address")
    network = draft.evaluate().network
    assert network is not None and network.has_undecided_domains
    asked = {
        field.path
        for section in sections.SECTIONS.values()
        for group in section.groups(draft)
        for field in group.fields
    }
    assert ("clusters", 0, "domain") not in asked and ("dns", "service") in asked
    assert Draft.of(network).evaluate().network == network


def test_monitoring_is_asked_where_nodes_have_metrics() -> None:
    draft = drafted("besu")
    draft.set((sections.SWITCH, "monitoring"), "prometheus")
    draft.set(("monitoring", "labels"), {"release": "kube-prometheus-stack"})
    network = draft.evaluate().network
    assert network is not None and network.monitoring is not None
    assert Draft.of(network).evaluate().network == network
    draft.set((sections.SWITCH, "monitoring"), "none")
    assert draft.evaluate().network.monitoring is None
    assert sections.SECTIONS["monitoring"].list_fields(drafted("indy")) == []


def test_ranges_are_required_once_the_network_is_narrowed() -> None:
    draft = Draft.of(api.load("besu-two-clusters"))
    draft.set(("~", "reach"), "ranges")
    assert [problem.path for problem in draft.evaluate().errors] == [("exposure", "source_ranges")]
    draft.set(("exposure", "source_ranges"), ["203.0.113.0/24"])
    narrowed = draft.evaluate().network
    assert narrowed is not None and Draft.of(narrowed).document()["exposure"] == {
        "source_ranges": ["203.0.113.0/24"],
        "rpc": "public",
    }
    assert Draft.of(narrowed).reach == "ranges"


def test_a_running_network_is_not_taken_for_another_one() -> None:
    network = api.load("fabric-two-clusters")
    draft = Draft.of(network)
    for context in draft.contexts:
        draft.record_survey_row(SurveyRow(context=context, server="", provider="EKS", networks=(network.name,)))
    assert draft.evaluate().network == network
    assert not draft.get(("organizations", draft.add_organization(), "name")).startswith("member")


@pytest.mark.parametrize(("answer", "rpc"), [("token", "token"), ("no-rpc", "none")])
def test_json_rpc_is_narrowed_only_where_the_ledger_has_it(answer: str, rpc: str) -> None:
    draft = Draft()
    draft.pick(("a", "b"))
    draft.set(("clusters", 0, "domain"), "a.acme.org")
    draft.set(("~", "reach"), answer)
    network = draft.evaluate().network
    assert network is not None and resolve_defaults(network).exposure.rpc == rpc
    assert Draft.of(network).reach == answer
    draft.set(("platform", "type"), "fabric")
    assert "exposure" not in draft.document()


def test_new_networks_get_fast_blocks_and_loaded_ones_not():
    besu, fabric = drafted("besu").evaluate().network.platform, drafted("fabric").evaluate().network.platform
    assert (besu.block_period, besu.empty_block_period) == (2, 10)
    assert [(channel.name, channel.batch.max_messages) for channel in fabric.channels] == [("allchannel", 500)]
    assert Draft.of(api.load("fabric-two-two")).evaluate().network.platform.channels[0].batch is None


def test_an_answer_about_blocks_wins_over_the_proposal():
    draft = drafted("fabric")
    draft.set(("platform", "channels", 0, "batch", "timeout"), "2s")
    assert draft.get(("platform", "channels", 0, "batch", "max_messages")) == 500
    batch = draft.evaluate().network.platform.channels[0].batch
    assert (batch.timeout, batch.max_messages) == ("2s", 500)


def test_proposed_organizations_follow_the_number_of_clusters() -> None:
    draft, counts = Draft(), []
    for contexts in ("a", "abc", "abcd", "abc"):
        draft.pick(contexts)
        counts.append(len(draft.organizations))
    draft.set(("organizations", 0, "name"), "maker")
    draft.pick("abcde")
    assert [*counts, len(draft.organizations)] == [2, 3, 4, 3, 5]
    draft.remove_organization(4)  # from now on, their number is the user's choice
    draft.pick("abcdef")
    assert len(draft.organizations) == 4

"""The steps of a new network, and the choices that they offer."""

import pytest

from bevel_tui.network.wizard import offers, questions
from bevel_tui.network.wizard.answers import FOUNDER_CHOICE, GATEWAY_CHOICE, Draft
from bevel_tui.records.survey import FoundGateway, SurveyRow


def propose(ledger="besu", contexts=("east", "west", "north"), **facts):
    draft = Draft()
    draft.pick(contexts)
    for context in contexts:
        draft.record_survey_row(SurveyRow(context=context, server="https://s", **facts))
    draft.set(("platform", "type"), ledger)
    draft.set(("clusters", 0, "domain"), "east.acme.org")
    return draft


@pytest.mark.parametrize("ledger", ["besu", "fabric"])
@pytest.mark.parametrize("facts", [{}, {"provider": "EKS"}, {"has_private_addresses": True}])
def test_each_of_the_five_steps_has_one_question(ledger, facts):
    draft = propose(ledger, **facts)
    steps = questions.list_steps(draft)
    assert [step.id for step in steps] == ["clusters", "platform", "gateway", "names", "access", "review"]
    for step in steps[1:-1]:
        assert sum(bool(field.question) and not field.advanced for field in step.list_fields(draft)) == 1


def test_the_clusters_add_and_remove_steps():
    assert questions.find_next_step(propose(load_balancer=False), "gateway").id == "addresses"
    assert questions.find_next_step(propose(contexts=["east"]), "names").id == "review"


def test_a_gateway_that_was_found_is_offered_and_used_only_there():
    draft = propose("fabric")
    assert offers.offer_gateways(draft).list_offered("haproxy") == ("haproxy", "more")
    draft.record_survey_row(SurveyRow(context="west", server="", gateways=(FoundGateway("haproxy", "edge", "front"),)))
    assert offers.offer_gateways(draft).list_offered("haproxy") == ("haproxy:existing", "haproxy", "more")
    draft.set(GATEWAY_CHOICE, "haproxy:existing")
    existing = [cluster.get("existing_gateway") for cluster in draft.document()["clusters"]]
    assert existing == [None, {"namespace": "edge", "service": "front"}, None]


def test_a_new_founder_keeps_its_cluster():
    draft = propose()
    draft.set(FOUNDER_CHOICE, "2")
    homes = [(each["name"], each["cluster"]) for each in draft.document()["organizations"]]
    assert homes == [("north", "north"), ("east", "east"), ("west", "west")]


def test_a_second_network_gets_unused_names():
    draft = propose(networks=("pay",), organizations=("east", "east2", "west"))
    assert draft.list_names("organizations") == ["east3", "west2", "north"]


def test_a_channel_follows_a_name_that_is_typed_through_another_one():
    draft = propose("fabric", ("bevel-east", "bevel-west"), simulated=True)
    draft.set(("platform", "channels"), [{"name": "own", "participants": ["supplychain", "carrier"]}])
    for end in range(1, len("carriers") + 1):
        draft.set(("organizations", 0, "name"), "carriers"[:end])
    assert draft.evaluate().network.platform.channels[0].participants == ("carriers", "carrier")

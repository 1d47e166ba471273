"""The layout that the open items and the wizard's editor offer to a network that depends on one cluster."""

from __future__ import annotations

import pytest

from bevel_tui import api
from bevel_tui.network.changes.open_items import list_open_items
from bevel_tui.network.changes.surviving_layout import find_surviving_layout
from bevel_tui.network.model import Network
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.loss_outlook import predict_losses, spread_draft_voters


def load_fabric(*orderers, **platform):
    preset = api.load("fabric-three-clusters").model_dump(by_alias=True, exclude_unset=True)
    preset["platform"] |= platform
    for organization, count in zip(preset["organizations"], orderers, strict=True):
        organization["fabric"]["orderers"] = count
    return Network.model_validate(preset)


@pytest.mark.parametrize("orderers", [(3, 0, 0), (1, 0, 0), (3, 2, 0)])
def test_the_open_item_offers_one_orderer_per_cluster(orderers):
    loss = list_open_items(load_fabric(*orderers), ())[2]
    assert loss.action == "spread"
    assert loss.text.endswith("With 1, 1 and 1 orderers, it would survive.")


def test_a_layout_that_a_deployment_would_refuse_is_not_offered():
    assert find_surviving_layout(load_fabric(3, 0, 0, version="2.2.2", chaincodes=())) == {}


def test_the_editor_offers_the_layout_and_applies_it_on_request():
    draft = Draft.of(load_fabric(3, 0, 0))
    assert predict_losses(draft).sentence == "Losing east stops the ledger. 1, 1 and 1 orderers avoid that."
    spread_draft_voters(draft)
    assert predict_losses(draft).state == "ok"

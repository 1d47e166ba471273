"""What a deployment or an export decides about a Fabric network whose orderers change."""

from __future__ import annotations

import pytest

from bevel_tui.interop.export.export_rules import list_differing_releases
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ObjectRef
from tests.laws.cluster_model import ClusterModel


def make_preset(*counts):
    organizations = [
        {"name": name, "cluster": "east", "fabric": {"orderers": count, "peers": 1}}
        for name, count in zip(("mint", "bank"), counts, strict=True)
    ]
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "pay",
        "platform": {"type": "fabric"},
        "gateway": {"type": "none"},
        "clusters": [{"name": "east", "context": "east"}],
        "organizations": organizations,
    }
    return resolve_defaults(Network.model_validate(document))


def deploy(*presets):
    model = ClusterModel()
    for preset in presets:
        model.deploy(preset).enforce()
    return model


def test_a_stopped_network_must_resume_before_it_gets_orderers():
    model = deploy(make_preset(2, 0))
    model.stop(make_preset(2, 0))
    refused = model.propose(make_preset(2, 1))
    assert refused.error.code is Code.DESTRUCTIVE
    assert [effect.kind for effect in refused.effects if effect.code == "peers-miss-orderers"] == ["never"]
    assert refused.error.message == "Stopped peers cannot resume in a run that adds orderers. Nothing was changed."
    assert (
        refused.error.remedy
        == "First resume the network with its previous numbers of orderers, and then deploy this preset."
    )
    assert refused.error.details == (
        "mint/peer0 and bank/peer0 would start before the orderers change, and keep using only the old ones",
    )
    model.deploy(make_preset(2, 0)).enforce()
    assert model.propose(make_preset(2, 1)).error is None


def test_an_export_is_refused_once_the_orderers_have_changed():
    model = deploy(make_preset(2, 0), make_preset(2, 1))
    with pytest.raises(BevelError) as refusal:
        list_differing_releases(model.propose(make_preset(2, 1)))
    assert refusal.value.code is Code.DESTRUCTIVE


def test_a_member_can_replace_its_only_orderer_after_losing_its_key():
    model = deploy(make_preset(2, 0), make_preset(2, 1))
    del model.objects_in("east")[ObjectRef("v1", "Secret", "orderer-bank-1-tls", "bank-net")]
    refused = model.propose(make_preset(2, 1))
    assert "voter-replaceable" in {loss.code for loss in refused.last.losses}

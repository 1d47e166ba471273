"""The explorer's own comparison notices each kind of harm, and accepts only a line that names the object."""

import copy

import pytest

from tests.sequences.cluster_changes import MANUAL_MARK, Change, Place, is_announced, list_changes
from tests.sequences.command_checker import _names_stop

RELEASE = {"meta.helm.sh/release-name": "node"}
NODE = Place("east", "StatefulSet", "alpha-bes", "besu-node-validator-1")
POD = NODE._replace(kind="Pod", name=f"{NODE.name}-0")
KEYS = NODE._replace(kind="Secret", name="keys")
CLAIM = NODE._replace(kind="PersistentVolumeClaim", name="data")
SERVICE = NODE._replace(kind="Service", name="rpc")
ROUTE = NODE._replace(kind="Ingress", name="rpc")
POLICY = NODE._replace(kind="NetworkPolicy", name="nodes")
BEFORE = {
    NODE: {"metadata": {"annotations": RELEASE}, "spec": {"note": MANUAL_MARK}},
    POD: {
        "metadata": {"uid": "1", "ownerReferences": [{"kind": NODE.kind, "name": NODE.name}]},
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    },
    KEYS: {"metadata": {"uid": "2"}, "data": {"nodekey": "YQ=="}},
    CLAIM: {"metadata": {"uid": "3"}},
    SERVICE: {
        "metadata": {"annotations": {"cloud/internal": "true"}},
        "spec": {"type": "LoadBalancer", "ports": [{"port": 443}], "loadBalancerSourceRanges": ["10.0.0.0/16"]},
    },
    ROUTE: {"metadata": {}, "spec": {"rules": [{"host": "a.example.test"}]}},
    POLICY: {"metadata": {}, "spec": {"podSelector": {}, "ingress": [{"ports": [{"port": 30303}]}]}},
}


@pytest.mark.parametrize(
    ("place", "part", "fields", "harm"),
    [
        (KEYS, None, None, "deletion"),
        (KEYS, "data", {"nodekey": "Yg=="}, "deletion"),
        (KEYS, "data", {"more": "Yg=="}, None),
        (CLAIM, "metadata", {"uid": "4"}, "deletion"),
        (POD, "metadata", {"uid": "4"}, "restart"),
        (NODE, "spec", {"note": ""}, "lost manual change"),
        (SERVICE, "spec", {"loadBalancerSourceRanges": []}, "wider access"),
        (SERVICE, "spec", {"loadBalancerSourceRanges": ["10.0.1.0/24"]}, None),
        (SERVICE, "spec", {"ports": [{"port": 8545}]}, "wider access"),
        (SERVICE, "metadata", {"annotations": {}}, "wider access"),
        (ROUTE, "spec", {"rules": [{"host": "*.example.test"}]}, "wider access"),
        (POLICY, None, None, "wider access"),
        (POLICY, "spec", {"ingress": [{}]}, "wider access"),
        (POLICY, "spec", {"ingress": []}, None),
    ],
)
def test_each_harm_is_noticed(place, part, fields, harm):
    after = copy.deepcopy(BEFORE)
    if part is None:
        del after[place]
    else:
        after[place][part] |= fields
    assert [change.harm for change in list_changes(BEFORE, after)] == ([harm] if harm else [])


@pytest.mark.parametrize(
    ("shown", "is_enough"),
    [
        ("alpha/validator-1 restarts", True),
        ("4 validators of alpha and beta restart one at a time", True),
        ("beta/validator-1 restarts", False),
        ("alpha/validator-10 restarts", False),
        ("alpha/validator-1 is ready\nthe gateway restarts", False),
        ("alpha/validator-1 is updated; no restart is needed", False),
        ("alpha/validator-1 is kept because deleting it would stop the ledger", False),
    ],
)
def test_a_line_must_name_both_the_object_and_the_harm(shown, is_enough):
    assert is_announced(Change("restart", NODE), shown) == is_enough


@pytest.mark.parametrize(
    ("shown", "is_enough"),
    [
        ("Close network trade in context east? Its nodes restart one at a time.", True),
        ("This stops all running nodes with volumes, a few at a time.", True),
        ("no nodes restart; the run makes 1 change to other objects", False),
    ],
)
def test_a_sentence_about_all_nodes_announces_a_stop_unless_it_denies_one(shown, is_enough):
    assert _names_stop(shown, {"namespace": POD.namespace, "name": POD.name}) == is_enough

"""Orderers that lost their volumes may start only while the others are a majority, or they would begin a second ledger."""

import pytest

from tests.laws.world import World
from tests.network.documents import FABRIC, change, network


@pytest.mark.parametrize(("lost", "refused"), [(1, []), (2, ["begin-ledger"]), (3, ["begin-ledger"])])
def test_losing_half_of_the_orderers_is_refused(lost, refused):
    fabric = network(change(FABRIC, ("organizations.0.fabric", {"orderers": 4, "peers": 1})))
    world = World()
    world.deploy(fabric).enforce()
    objects = world.reach(fabric.clusters[0].context)
    for number in range(1, lost + 1):
        for ref in list(objects):
            if f"orderer{number}" in ref.name and (ref.kind != "Secret" or ref.name.startswith("sh.helm.")):
                del objects[ref]
    assert [refusal.effect.action for refusal in world.propose(fabric, "check").refusals] == refused

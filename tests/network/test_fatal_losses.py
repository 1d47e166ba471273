"""What a network cannot survive."""

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.ledger.fatal_losses import FatalLoss, Host, describe_weak_points, list_fatal_losses
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from tests.network.consensus_documents import besu, fabric
from tests.network.documents import build_network, with_values


def list_losses(document, places):
    """`places` has a word for each node, with a letter for the host of each pod; "-": down, "?": not visible."""
    whole = build_network(document)
    hosts = {
        node: [Host("east", letter) for letter in place.strip("?")]
        for node, place in zip(list_ledger_nodes(whole), places.split(), strict=True)
        if place != "-"
    }
    losses = list_fatal_losses(list_services(whole), hosts)
    return [(loss.host.name, {service.kind for service in loss.services}) for loss in losses]


def test_only_nodes_with_too_many_pods_are_fatal():
    assert list_losses(fabric(2), "a b c  a b  bc") == []
    assert list_losses(fabric(2), "a a c  a b  bc") == [("a", {"consensus"})]
    assert list_losses(fabric(2), "a b c  a b  cc") == [("c", {"endorsement"})]


def test_a_loss_names_its_host_and_what_stops():
    (ledger,) = [service for service in list_services(build_network(besu(1))) if service.kind == "consensus"]
    assert str(FatalLoss(Host("east", "a"), (ledger,))) == "losing node a in cluster east would stop the ledger"


def test_down_voters_count_as_lost_and_unseen_ones_not():
    assert list_losses(fabric(2), "a ? ?  a b  bc") == []
    assert list_losses(fabric(2), "a ? -  a b  bc") == [("a", {"consensus"})]
    assert list_losses(fabric(2), "a - -  a b  bc") == []


def describe(document):
    return list(describe_weak_points(resolve_defaults(build_network(document))))


def test_a_plan_names_single_nodes_and_needed_hosts():
    assert describe(besu(1)) == ["losing supplychain/validator-1 would stop the ledger"]
    assert describe(besu(4)) == ["with fewer than 4 Kubernetes nodes in cluster east, losing one would stop the ledger"]
    assert describe(fabric(2, 1))[0] == "losing b/peer0 would stop chaincode assets on channel allchannel"
    assert "a/cc-assets or b/cc-assets" in describe(with_values(fabric(2, 2), ("pods.size", "small")))[0]

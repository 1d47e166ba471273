"""The explorer notices when a node's newest data is lost, and knows when that is acceptable."""

from types import SimpleNamespace

import pytest

from bevel_tui.sandbox.apiserver.volume_files import VolumeFiles
from tests.sequences.audit import Consent
from tests.sequences.markers import DataMarkers


def make_cluster(nodes: list[str]):
    """Return a cluster in which these nodes are running, and its list of claims."""
    objects = {"namespaces": [{"metadata": {"name": "alpha-net"}}], "pods": [], "persistentvolumeclaims": []}
    for node in nodes:
        objects["persistentvolumeclaims"].append({"metadata": {"name": node}, "spec": {"volumeName": node}})
        pod = {
            "metadata": {"labels": {"statefulset.kubernetes.io/pod-name": node}},
            "spec": {"volumes": [{"persistentVolumeClaim": {"claimName": node}}]},
            "status": {"conditions": [{"type": "Ready", "status": "True"}]},
        }
        objects["pods"].append(pod)
    store = SimpleNamespace(collection=lambda resource: SimpleNamespace(all=lambda _: objects[resource]))
    return SimpleNamespace(store=store, volumes=VolumeFiles()), objects["persistentvolumeclaims"]


@pytest.mark.parametrize(
    ("nodes", "is_loss"),
    [
        (["validator-1", "member-1"], True),
        (["member-1", "validator-1"], False),
        (["tessera-member-1", "validator-1"], True),
        (["orderer1", "orderer2"], True),
        (["orderer1", "orderer2", "orderer3"], False),
        (["peer0", "peer1", "orderer1"], True),
    ],
)
def test_starting_from_an_older_copy_is_a_loss_unless_other_nodes_can_supply_the_data(nodes, is_loss):
    old, _ = make_cluster(nodes)
    new, _ = make_cluster(nodes)
    markers = DataMarkers({"old": old, "new": new}, "trade")
    for copied in (nodes, nodes[1:]):
        markers.write({"new"})
        for node in copied:
            new.volumes.write(node, old.volumes.read(node))
    assert len(markers.take_losses(Consent.of("bevel-tui deploy trade"), {"old"})) == is_loss


@pytest.mark.parametrize(
    ("command", "is_loss"),
    [
        ("cleanup trade", True),
        ("cleanup trade --allow-destructive beta", True),
        ("cleanup trade --allow-destructive alpha", False),
        ("destroy trade", True),
        ("destroy trade --purge-data", False),
    ],
)
def test_deleting_the_last_copy_needs_consent(command, is_loss):
    cluster, claims = make_cluster(["validator-1"])
    markers = DataMarkers({"east": cluster}, "trade")
    markers.write(())
    claims.clear()
    assert len(markers.take_losses(Consent.of(f"bevel-tui {command}"), ())) == is_loss

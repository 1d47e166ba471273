"""A small Besu network after a deployment, a restore drill or a move, without any API server."""

from __future__ import annotations

import functools

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.stored_records import founding_ref, inventory_ref, make_history
from tests.laws.cluster_model import ClusterModel

#: the consent that a move needs in these models, because a search of the kubeconfig finds no other cluster
OLD_NODES = ("old-nodes",)


@functools.cache
def make_network(*contexts, dns="manual"):
    """Cluster east has the mint, and west the bank."""
    members = list(zip(("east", "west"), contexts, ("mint", "bank"), (1, 0), strict=False))
    document = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "pay",
        "platform": {"type": "besu"},
        "gateway": {"type": "haproxy"},
        "dns": {"mode": dns},
        "clusters": [{"name": name, "context": context, "domain": f"{name}.pay.test"} for name, context, *_ in members],
        "organizations": [
            {"name": name, "cluster": cluster, "besu": {"validators": validators, "members": 1 - validators}}
            for cluster, _, name, validators in members
        ],
    }
    return resolve_defaults(Network.model_validate(document))


@functools.cache
def deploy_model(*contexts, **settings):
    model = ClusterModel()
    model.deploy(make_network(*contexts, **settings)).enforce()
    return model


def model_restore_drill(*contexts, **settings):
    """The last cluster is restored into context spare."""
    model = deploy_model(*contexts, **settings).copy()
    model.restore(make_network(*contexts, **settings), contexts[-1], "spare")
    return model


def model_move(**settings):
    """Cluster west has moved from context w to context spare."""
    model = model_restore_drill("e", "w", **settings)
    model.deploy(make_network("e", "spare", **settings), allowed=OLD_NODES).enforce()
    return model


def read_site(model, context):
    objects = model.objects_in(context)
    history = make_history(objects.get(inventory_ref("pay")), objects.get(founding_ref("pay")))
    return NetworkSite("pay", context, model.identify(context), history)

"""Descriptions of platforms and gateways, and the entries of the start screen.

The rules decide which gateways a platform supports; this module only asks them. The first screen imports this module,
so functions import the Network's models only when they run.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple, cast, get_args

from bevel_tui.records.gateways import facts


class About(NamedTuple):
    """The title, description and requirements of a platform or gateway."""

    title: str
    sentence: str
    needs: str = ""


_DESCRIPTIONS = {
    "haproxy": (
        "Recommended. Networks can share it.",
        "80, 443, and the nodes' P2P ports, if any",
    ),
    "ambassador": (
        "Presets call it ambassador.",
        "80 or 443, and one P2P port for each node",
    ),
    "gateway-api": ("Adds routes to a Gateway of Traefik, Envoy Gateway, Istio or Cilium.", "those of its listeners"),
    "istio": ("A service mesh.", ""),
    "none": ("One cluster; no outside access, no DNS.", "none"),
}
GATEWAYS: Mapping[str, About] = {name: About(each.title, *_DESCRIPTIONS[name]) for name, each in facts.GATEWAYS.items()}

_EDITIONS = {"emissary": GATEWAYS["ambassador"].title, "edge-stack": "Ambassador Edge Stack"}


def name_gateway(gateway: str, edition: str | None = None) -> str:
    """The name of the product that is installed for a gateway. `edition` None is the default one."""
    if gateway == "ambassador":
        return _EDITIONS.get(edition or "emissary", str(edition))
    return GATEWAYS[gateway].title if gateway in GATEWAYS else gateway


def platform_names() -> tuple[str, ...]:
    """All platforms in the order of the wizard."""
    from bevel_tui.platforms.registry import PLATFORMS

    return tuple(PLATFORMS)


@cache
def refusals_by_gateway(platform: str, clusters: int) -> Mapping[str, str | None]:
    """For each gateway: the reason why it cannot serve this platform on this number of clusters, or None."""
    from bevel_tui.network.model import GatewayName

    return {
        name: _reason_to_refuse(platform, name, max(clusters, 1))
        for name in cast("tuple[str, ...]", get_args(GatewayName))
    }


def _reason_to_refuse(platform: str, gateway: str, clusters: int) -> str | None:
    from bevel_tui.network.model import Network
    from bevel_tui.network.rules import gateway as rules

    network = Network.model_validate(
        {
            "apiVersion": "bevel-tui/v1",
            "kind": "Network",
            "name": "x",
            "platform": {"type": platform},
            "gateway": {"type": gateway},
            "clusters": tuple({"name": f"c{i}", "context": f"c{i}"} for i in range(clusters)),
            "organizations": tuple({"name": f"o{i}", "cluster": f"c{i}"} for i in range(clusters)),
        }
    )
    problems = [*rules.check_gateway_support(network), *rules.none_is_one_cluster(network)]
    if not problems:
        return None
    return problems[0].message.replace(" (" + ", ".join(c.name for c in network.clusters) + ")", "")


#: entries of the start screen: title and description
WAYS: dict[str, tuple[str, str]] = {
    "new": ("New network", "Choose clusters, a ledger and organizations, then deploy."),
    "sandbox": (
        "Try it without a cluster",
        "Rehearse everything on two simulated clusters on this machine.",
    ),
    "local": ("Create clusters on this machine", "Run a real network in containers. Needs kind, and docker or podman."),
    "open": ("Open a preset", "Continue with a saved preset, or start from an example."),
    "adopt": (
        "Adopt a running network",
        "For networks deployed with Bevel's playbooks, Flux or Helm. Does not change your clusters.",
    ),
    "import": ("Import network.yaml", "Convert a Bevel Ansible playbook configuration."),
    "restore": ("Restore a backup", "Bring back an organization's keys and data, also into a new cluster."),
    "dashboard": ("Dashboard", "Watch a running network, find problems and repair them."),
}

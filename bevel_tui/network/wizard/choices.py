"""Descriptions of platforms and gateways, and the ways to add a network.

The rules decide which gateways a platform supports; this module only asks them. Functions import the Network's models
only when they run, so that the module loads quickly.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple, get_args

from bevel_tui.records.gateways import facts


class ChoiceDescription(NamedTuple):
    """The title, description and requirements of a platform or gateway."""

    title: str
    sentence: str
    needs: str = ""


_DESCRIPTIONS = {
    "haproxy": (
        "Recommended. Several networks can share it",
        "80, 443, and the nodes' P2P ports, if any",
    ),
    "ambassador": (
        "The gateway that Bevel's own guides use",
        "80 or 443, and one P2P port for each node",
    ),
    "gateway-api": ("Traefik, Envoy Gateway, Istio or Cilium", "those of its listeners"),
    "istio": ("A service mesh", ""),
    "none": ("One cluster, no outside access and no DNS", "none"),
}
GATEWAYS: Mapping[str, ChoiceDescription] = {
    name: ChoiceDescription(each.title, *_DESCRIPTIONS[name]) for name, each in facts.GATEWAYS.items()
}

_EDITIONS = {"emissary": GATEWAYS["ambassador"].title, "edge-stack": "Ambassador Edge Stack"}


def name_gateway(gateway: str, edition: str | None = None) -> str:
    """The name of the product that is installed for a gateway. `edition` None is the default one."""
    if gateway == "ambassador":
        return _EDITIONS.get(edition or "emissary", str(edition))
    return GATEWAYS[gateway].title if gateway in GATEWAYS else gateway


def group_platforms() -> dict[str, tuple[str, ...]]:
    """All platforms in the order of the wizard, by a heading that says how far they were tried."""
    from bevel_tui.platforms.common.versions.trials import TRIED_VERSIONS
    from bevel_tui.platforms.registry import PLATFORMS

    return {
        "Tried on real nodes": tuple(name for name in PLATFORMS if name in TRIED_VERSIONS),
        "Never run on real nodes": tuple(name for name in PLATFORMS if name not in TRIED_VERSIONS),
    }


def describe_trials(platform: str, version: str) -> tuple[bool, str]:
    """Whether this version has run on real nodes, and a sentence about the versions that have."""
    from bevel_tui.platforms.common.versions.trials import TRIED_VERSIONS

    tried = TRIED_VERSIONS.get(platform, ())
    if not tried:
        return False, "Tried only on simulated clusters"
    if version in tried:
        return True, "Tried on real nodes"
    return False, f"{version} is untried. Tried: {tried[-1]}"


@cache
def refusals_by_gateway(platform: str, clusters: int) -> Mapping[str, str | None]:
    """For each gateway: the reason why it cannot serve this platform on this number of clusters, or None."""
    from bevel_tui.network.model import GatewayName

    return {name: _reason_to_refuse(platform, name, max(clusters, 1)) for name in get_args(GatewayName)}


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
    problems = [*rules.check_gateway_support(network), *rules.check_single_cluster(network)]
    if not problems:
        return None
    return problems[0].message.replace(" (" + ", ".join(c.name for c in network.clusters) + ")", "")


class StartEntry(NamedTuple):
    """A way to add a network. `heading` and `title` together are its name in a list of all ways."""

    heading: str
    title: str
    help: str


_NEW = "New network"
_RUNNING = "Running network"

START_ENTRIES: dict[str, StartEntry] = {
    "new": StartEntry(_NEW, "In your clusters", "From the contexts of your kubeconfig"),
    "sandbox": StartEntry(_NEW, "In simulated clusters", "Needs no cluster and no container"),
    "local": StartEntry(_NEW, "On this machine", "Real nodes in kind clusters"),
    "open": StartEntry(_NEW, "From a preset", "Your saved answers, or an example"),
    "import": StartEntry(_NEW, "From network.yaml", "The input of Bevel's playbooks"),
    "adopt": StartEntry(_RUNNING, "Adopt from another tool", "Deployed with Helm, Flux or Ansible"),
    "restore": StartEntry(_RUNNING, "Restore a backup", "Keys and data, also into a new cluster"),
}

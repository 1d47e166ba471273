"""Descriptions of the platforms, the gateways and the ways to add a network.

The validation rules decide which gateways a platform supports, and this module only queries them. The Network's models
are imported inside the functions so that the module loads quickly.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from typing import NamedTuple, get_args

from bevel_tui.network.model import GatewayName, Network
from bevel_tui.network.rules import gateway as rules
from bevel_tui.platforms.common.versions.tested_versions import TESTED_VERSIONS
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
    "gateway-api": ("Traefik, Envoy Gateway, Istio or Cilium", "its listener ports"),
    "istio": ("A service mesh", ""),
    "none": ("One cluster, no outside access and no DNS", "none"),
}
#: Presets and Bevel's guides call Emissary-ingress by its former name.
_TITLES = {"ambassador": "Ambassador (Emissary)"}
GATEWAYS: Mapping[str, ChoiceDescription] = {
    name: ChoiceDescription(_TITLES.get(name, each.title), *_DESCRIPTIONS[name])
    for name, each in facts.GATEWAYS.items()
}

_EDITIONS = {"emissary": GATEWAYS["ambassador"].title, "edge-stack": "Ambassador Edge Stack"}


def name_gateway(gateway: str, edition: str | None = None) -> str:
    """Return the name of the product that is installed for a gateway.

    If `edition` is None, the default edition is used.
    """
    if gateway == "ambassador":
        return _EDITIONS.get(edition or "emissary", str(edition))
    return GATEWAYS[gateway].title if gateway in GATEWAYS else gateway


def describe_test_status(platform: str, version: str) -> tuple[bool, str]:
    """Return whether a version has been tested on real nodes, and a short message about its test status."""
    tried = TESTED_VERSIONS.get(platform, ())
    if not tried:
        return False, "Tested only in simulation"
    if version in tried:
        return True, "Tested on real nodes"
    return False, f"{version} untested (tested: {tried[-1]})"


@cache
def refusals_by_gateway(platform: str, clusters: int) -> Mapping[str, str | None]:
    """Map each gateway to the reason why it does not support this platform and number of clusters, or to None if it
    does.
    """
    return {name: _find_refusal_reason(platform, name, max(clusters, 1)) for name in get_args(GatewayName)}


def _find_refusal_reason(platform: str, gateway: str, clusters: int) -> str | None:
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
    """A way to add a network. Its full name in a list is `heading` followed by `title`."""

    heading: str
    title: str
    help: str


_NEW = "New network"
_RUNNING = "Running network"

START_ENTRIES: dict[str, StartEntry] = {
    "new": StartEntry(_NEW, "In your clusters", "Using your kubeconfig contexts"),
    "sandbox": StartEntry(_NEW, "In simulated clusters", "No cluster or container needed"),
    "local": StartEntry(_NEW, "On this machine", "Real nodes in kind clusters"),
    "open": StartEntry(_NEW, "From a preset", "Your saved answers, or an example"),
    "import": StartEntry(_NEW, "From network.yaml", "Bevel's playbook input file"),
    "join": StartEntry("Join a network", "Create your row", "You were invited by another company"),
    "adopt": StartEntry(_RUNNING, "Adopt from another tool", "Deployed with Helm, Flux or Ansible"),
    "restore": StartEntry(_RUNNING, "Restore a backup", "Keys and data, even into a new cluster"),
}

"""The wizard's choices in the user's words: a question, and a label with one line of help for each value.

The preset's values appear in the review and in the help. A value without an entry is its own label, so a new value of a
model can be chosen at once. The texts fit a terminal of 80 columns side by side.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from bevel_tui.records.preset_problem import YamlPath


class Label(NamedTuple):
    """The name of a value, and what it means."""

    title: str
    help: str = ""


_DNS_MODES = {
    "manual": Label("You do", "The deployment shows the records, and waits"),
    "external-dns": Label("external-dns", "A controller in each cluster creates them"),
    "rfc2136": Label("bevel-tui", "It sends updates to your DNS server (RFC 2136)"),
    "skip": Label("Nobody yet", "The deployment does not wait for DNS"),
}
_CHART_SOURCES = {
    "path": Label("A folder", "Charts on this machine"),
    "repository": Label("A Helm repository", "Your mirror, by its https:// address"),
    "oci": Label("A container registry", "Your mirror, by its oci:// address"),
}

#: the question of a field, by the names in its path
_QUESTIONS: Mapping[str, str] = {
    "~.names": "Which host names do the nodes get?",
    "~.reach": "Who may connect from outside?",
    "~.keys": "Where are the keys stored?",
    "~.charts": "Where do the ledger's charts come from?",
    "~.gateway-charts": "Where does the gateway's chart come from?",
    "dns.mode": "Who creates the DNS records?",
    "pods.size": "How large are the nodes?",
    "platform.consensus": "Which consensus protocol?",
    "platform.state_database": "Which database do the peers use?",
}

_LABELS: Mapping[str, Mapping[str, Label]] = {
    "~.names": {
        "domain": Label("Names in your domain", "For networks that last. Needs DNS records"),
        "address": Label("Names from the IP", "For trials. Needs no domain and no records"),
    },
    "~.reach": {
        "token": Label("Clients with a token", "JSON-RPC needs TLS and a token. Recommended"),
        "ranges": Label("These addresses only", "Your load balancer enforces the ranges"),
        "no-rpc": Label("Only other nodes", "The gateway publishes no JSON-RPC"),
        "everyone": Label("Everyone", "Any address can connect to the gateway"),
    },
    "~.edge": {
        "install": Label("Install one", "bevel-tui installs the gateway in this cluster"),
        "existing": Label("Use the cluster's", "You enter the name of its Service"),
    },
    "~.keys": {
        "secrets": Label("In Kubernetes Secrets", "In the namespace of each organization"),
        "vault": Label("Also in Vault", "You enter the address of your HashiCorp Vault"),
    },
    "~.images": {
        "public": Label("No"),
        "private": Label("Yes", "Pods log in with a pull secret"),
    },
    "~.monitoring": {
        "none": Label("No"),
        "prometheus": Label("Yes", "Adds targets, alerts and a Grafana dashboard"),
    },
    "~.charts": {"default": Label("Bevel 1.3.0", "Downloaded, and checked by digest"), **_CHART_SOURCES},
    "~.gateway-charts": {"default": Label("Its public repository", "Downloaded from its makers"), **_CHART_SOURCES},
    "dns.mode": _DNS_MODES,
    "clusters.dns": _DNS_MODES,
    "pods.size": {
        "production": Label("For production", "CPU, memory and volumes for real load"),
        "small": Label("For a trial", "Fits a laptop or a small cluster"),
    },
    "platform.consensus": {
        "qbft": Label("QBFT", "Blocks are final at once. Recommended"),
        "ibft2": Label("IBFT 2.0", "QBFT's predecessor, to match existing networks"),
        "ibft": Label("IBFT", "QBFT's predecessor, to match existing networks"),
        "clique": Label("Clique", "Blocks are not final. Needs an older version"),
        "raft": Label("Raft", "Bevel's charts cannot start it"),
    },
    "platform.state_database": {
        "couchdb": Label("CouchDB", "Chaincodes can query JSON"),
        "leveldb": Label("LevelDB", "Faster, and needs no container of its own"),
    },
    "gateway.edition": {
        "emissary": Label("Emissary-ingress", "Free"),
        "edge-stack": Label("Edge Stack", "Needs a licence from its maker"),
    },
    "organizations.state": {
        "new": Label("By bevel-tui", "bevel-tui creates the organization"),
        "existing": Label("By another tool", "Its releases keep their values"),
    },
    "clusters.provider": {
        "aws": Label("Amazon EKS"),
        "aws-baremetal": Label("AWS, without EKS"),
        "azure": Label("Azure AKS"),
        "gcp": Label("Google GKE"),
        "digitalocean": Label("DigitalOcean"),
        "openshift": Label("OpenShift"),
        "other": Label("Another one"),
    },
}


def join_names(path: YamlPath) -> str:
    """A path without its positions, such as ``clusters.domain``."""
    return ".".join(part for part in path if isinstance(part, str))


def find_question(path: YamlPath) -> str:
    """The question that a choice answers. Empty for a choice that only has a label."""
    return _QUESTIONS.get(join_names(path), "")


def find_label(path: YamlPath, value: str) -> Label:
    """The label of a value of the field at `path`."""
    return _LABELS.get(join_names(path), {}).get(value) or Label(value)

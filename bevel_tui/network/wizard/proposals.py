"""Propose default answers for the wizard: names, domains, gateways and each organization's nodes.

A proposal is recomputed from the other answers until the user overrides it. Accepting all proposals gives a valid
network, which the tests verify for each platform and many sizes.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Protocol

from bevel_tui.network.free_names import free_name, simplify_name
from bevel_tui.network.wizard.voter_layout import spread_voters
from bevel_tui.platforms import registry
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.network import BEVEL_DEFAULTS, Network
from bevel_tui.records.survey import FoundGateway, SurveyRow
from bevel_tui.text.yaml_paths import YamlPath

PLATFORM = next(iter(PLATFORMS))

#: the key under which a draft's organization keeps, for each platform, the proposed nodes that the user has seen
SHOWN_NODES = "~shown"

_FALLBACK_NAMES = (
    "supplychain", "carrier", "manufacturer", "warehouse", "store", "bank", "auditor", "customs", "insurer", "supplier",
    "distributor", "retailer", "importer", "exporter", "broker", "regulator", "lender", "custodian",
)  # fmt: skip

#: provider name in the survey -> provider name in a preset
PROVIDERS: Mapping[str, str] = {
    "EKS": "aws",
    "AKS": "azure",
    "GKE": "gcp",
    "DOKS": "digitalocean",
    "OpenShift": "openshift",
    "kind": "kind",
    "minikube": "minikube",
    "k3s": "k3s",
    "plain": "other",
}


_LOCAL_PROVIDERS = ("kind", "minikube", "k3s")

#: The contexts that the wizard makes up for a trial. They say nothing about the user, so they get sample organizations.
_TRIAL_CONTEXT = re.compile(r"(bevel|local)-(east|west|north)")
#: the words in a context that describe the cluster rather than its owner
_CLUSTER_WORDS = frozenset(
    ("admin", "aks", "cluster", "context", "dev", "eks", "gke", "k8s", "prod", "production", "staging", "test")
)
#: leaves room in the releases and hostnames that contain an organization's name
_MAX_ORGANIZATION_LENGTH = 16


class Answers(Protocol):
    """The part of `answers.Draft` that proposals depend on."""

    is_new: bool
    is_joining: bool
    has_sample_names: bool
    kept_layout: str | None
    chain_id: int | None

    @property
    def platform(self) -> str: ...
    @property
    def gateway(self) -> str: ...
    @property
    def reach(self) -> str: ...
    @property
    def clusters(self) -> Sequence[Mapping[str, object]]: ...
    @property
    def organizations(self) -> Sequence[Mapping[str, object]]: ...
    @property
    def own_indexes(self) -> Sequence[int]: ...
    def get(self, path: YamlPath) -> Any: ...
    def find_answer(self, path: YamlPath) -> Any: ...
    def facts(self, index: int) -> SurveyRow | None: ...
    def find_gateways(self, kind: str) -> dict[int, FoundGateway]: ...


def organization_name(platform: str, index: int, taken: Iterable[str] = ()) -> str:
    """Propose an unused sample name for the organization at `index`."""
    usual_names = tuple(registry.platform(platform).proposed_organizations) or _FALLBACK_NAMES
    used = set(taken)
    numbered = (f"member{n}" for n in range(index + 1, index + 200))
    for name in (*usual_names[index:], *usual_names[:index], *_FALLBACK_NAMES, *numbered):
        if name not in used:
            return name
    return f"member{index}"


def derive_organization_name(context: str, taken: Iterable[str] = ()) -> str:
    """Derive an unused name for an organization from its cluster's context, such as ``acme`` from ``acme-prod``."""
    words = [word for word in cluster_name(context).split("-") if word not in _CLUSTER_WORDS]
    name = "".join(words)  # Fabric allows only letters and digits
    if not re.match(r"[a-z]\d*[a-z]", name):  # Corda needs two letters
        name = f"org{name}"
    name = name[:_MAX_ORGANIZATION_LENGTH]
    used = set(taken)
    candidates = (name, *(f"{name}{number}" for number in range(2, len(used) + 2)))
    return next(candidate for candidate in candidates if candidate not in used)


def organization_count(clusters: int, *, has_partners: bool = False) -> int:
    """Propose the number of the user's organizations: one per cluster, and at least two unless others take part."""
    return max(1 if has_partners else 2, clusters)


def is_pasted(organization: Mapping[str, object]) -> bool:
    """Return whether an organization's answers describe another company of a consortium."""
    return organization.get("managed") is False and "signing_key" in organization


def propose_home(draft: Answers, index: int) -> int | None:
    """Return the index of the user's cluster that the organization at `index` is proposed to run in."""
    position = sum(not is_pasted(entry) for entry in draft.organizations[:index])
    own_indexes = draft.own_indexes
    return own_indexes[position % len(own_indexes)] if own_indexes else None


def cluster_name(context: str, taken: Iterable[str] = ()) -> str:
    """Derive a short cluster name from the last part of an EKS ARN, or of a GKE, kind or sandbox context."""
    text = context.rpartition("/")[2].lower()
    if text.startswith("gke_"):
        text = text.rpartition("_")[2]
    for prefix in ("kind-", "k3d-", "admin@", "kubernetes-admin@", "bevel-", "sandbox-", "local-"):
        if not text.removeprefix(prefix).isdecimal():
            text = text.removeprefix(prefix)
    return free_name(simplify_name(text) or "cluster", taken)


def _propose_domain(draft: Answers, index: int) -> str | None:
    """Propose a domain that follows the pattern of the other clusters' domains, or return None if there is no pattern.

    On simulated and local clusters, each network gets its own domains, because nodes in different networks can have the
    same name.
    """
    name = draft.get(("clusters", index, "name"))
    row = draft.facts(index)
    number = _choose_network_number(draft)
    if row and (row.simulated or row.is_planned):
        return f"{name}{number if number > 1 else ''}.example.test"
    for other in draft.own_indexes:
        first, _, parent_domain = str(draft.clusters[other].get("domain", "")).partition(".")
        if "." in parent_domain and first == draft.get(("clusters", other, "name")):
            return f"{name}.{parent_domain}"
        if "." in parent_domain and first == _name_resident(draft, other):
            return f"{_name_resident(draft, index) or name}.{parent_domain}"
    return None


def _name_resident(draft: Answers, index: int) -> str | None:
    """Return the name of the first organization in the cluster at `index`."""
    for number in range(len(draft.organizations)):
        if draft.get(("organizations", number, "cluster")) == draft.get(("clusters", index, "name")):
            return str(draft.get(("organizations", number, "name")))
    return None


def propose_gateway(draft: Answers) -> str:
    """Propose ``none`` for a single cluster, and the recommended gateway otherwise.

    Nodes that connect by IP address always get a gateway, because their node ports would be open to strangers. If the
    network has a transaction manager, propose the gateway that Bevel's charts support, because only those charts define
    routes for transaction managers.
    """
    record = registry.platform(draft.platform)
    if len(draft.clusters) < 2 and not (record.nodes_by_address or draft.is_joining):
        return "none"
    has_manager = draft.find_answer(("platform", "transaction_manager")) not in (None, "none")
    return record.gateway if has_manager else record.list_gateways()[0]


def _propose_p2p_ports(draft: Answers) -> str | None:
    """Propose a p2p port range, or return None to keep the model's default.

    Nodes that connect by IP address without a gateway get node ports, and each additional network gets its own range.
    """
    has_gateway = draft.gateway != "none"
    number = _choose_network_number(draft)
    by_node_port = registry.platform(draft.platform).nodes_by_address and not has_gateway
    if not by_node_port and (number == 1 or not has_gateway):
        return None
    first = (30010 if by_node_port else 15010) + 100 * (number - 1) % 2000
    return f"{first}-{first + 40}"


def propose_nodes(draft: Answers, index: int) -> dict[str, object]:
    """Propose the nodes of the organization at `index`. A network that joins a chain has no validators.

    Together, the proposals form the smallest network that survives the loss of a cluster if `propose_voters` finds one,
    and otherwise the smallest that survives the loss of a voter.
    """
    nodes = dict(registry.platform(draft.platform).proposed_nodes(index, len(draft.organizations)))
    if list_unused_settings(draft):
        return {**nodes, "validators": 0}
    voters = propose_voters(draft)
    if index < len(voters):
        return {**nodes, **voters[index]}
    return dict(draft.find_answer(("organizations", index, SHOWN_NODES, draft.platform)) or nodes)


def propose_voters(draft: Answers) -> list[dict[str, int]]:
    """Return each organization's voters if they are spread over the clusters, and otherwise an empty list."""
    if draft.kept_layout == draft.platform or not draft.clusters:
        return []
    names = _name_clusters(draft)
    homes = [
        str(entry.get("cluster") or names[propose_home(draft, i) or 0]) for i, entry in enumerate(draft.organizations)
    ]
    return spread_voters(draft.platform, homes, is_consortium=any(map(is_pasted, draft.organizations)))


def _name_clusters(draft: Answers) -> list[str]:
    """Return the chosen or proposed name of each cluster."""
    names: list[str] = []
    foreign_names = [str(entry.get("name")) for entry in draft.clusters if "context" not in entry]
    for entry in draft.clusters:
        name = entry.get("name")
        names.append(cluster_name(str(entry.get("context", "")), names + foreign_names) if name is None else str(name))
    return names


def list_unused_settings(draft: Answers) -> tuple[str, ...]:
    """Return the platform's settings that do not apply because the network joins an existing chain."""
    is_joining = draft.find_answer(("platform", "genesis"))
    return registry.platform(draft.platform).settings.unused_when_joining if is_joining else ()


def proposal(draft: Answers, path: YamlPath) -> object:
    """Return the proposed value for a path, or None if there is none."""
    match path:
        case ("platform", *keys):
            return _propose_for_platform(draft, keys)
        case ("clusters", int(i), str(key)):
            return _propose_for_cluster(draft, i, key)
        case ("clusters", int(i), "existing_gateway", str(key)):
            return _propose_existing_gateway(draft, i, key)
        case ("organizations", int(i), str(key)):
            return _propose_for_organization(draft, i, key)
        case ("organizations", int(i), str(role), str(key)) if role == role_field(draft.platform):
            return propose_nodes(draft, i).get(key)
    return _propose_for_network(draft, path)


def _propose_for_network(draft: Answers, path: YamlPath) -> object:
    match path:
        case ("name",):
            return free_name(f"{draft.platform}-network", _list_existing_networks(draft))
        case ("defaults",):
            return registry.platform(draft.platform).new_defaults(_build_stub_network(draft))
        case ("pods", "size") if draft.is_new:
            return "small" if is_trial(draft) else "production"
        case ("gateway", "type"):
            return draft.gateway
        case ("gateway", "p2p_ports"):
            return _propose_p2p_ports(draft)
        case ("dns", "mode") if _has_external_dns(draft):
            return "external-dns"
    return None


def _propose_for_platform(draft: Answers, keys: list[str | int]) -> object:
    if keys == ["type"]:
        return draft.platform
    if keys == ["chain_id"]:
        return draft.chain_id if "chain_id" in registry.platform(draft.platform).settings.model_fields else None
    if keys == ["node_allowlist"] and draft.is_new:  # what `access` implies; the preset does not repeat it
        return draft.reach != "everyone" and not draft.find_answer(("platform", "bootnodes"))
    proposed = _propose_setting(draft, keys)
    if proposed is not None:
        return proposed
    if len(keys) == 1 and draft.find_answer(("defaults",)) != BEVEL_DEFAULTS:
        return new_settings(draft).get(str(keys[0]))
    return "allchannel" if keys == ["channels", 0, "name"] else None


def _propose_existing_gateway(draft: Answers, index: int, key: str) -> object:
    gateway = draft.find_gateways(draft.gateway).get(index)
    return getattr(gateway, "service" if key == "name" else key, None)


def _list_facts(draft: Answers) -> list[SurveyRow | None]:
    return [draft.facts(i) for i in draft.own_indexes]


def _has_external_dns(draft: Answers) -> bool:
    return bool(draft.clusters) and all(row and row.external_dns for row in _list_facts(draft))


def is_trial(draft: Answers) -> bool:
    """Return whether any selected cluster is simulated or runs on this machine."""
    return any(row and (row.simulated or row.provider in _LOCAL_PROVIDERS) for row in _list_facts(draft))


def _propose_setting(draft: Answers, keys: Sequence[str | int]) -> object:
    """Look up a single value in `Platform.proposed_settings`. All entries in a list get the same value."""
    value: object = registry.platform(draft.platform).proposed_settings if draft.is_new else {}
    for key in keys:
        if isinstance(key, str):
            value = value.get(key) if isinstance(value, Mapping) else None
    return None if isinstance(value, Mapping) else value


def new_settings(draft: Answers) -> Mapping[str, object]:
    """Return the settings for a new network on the chosen platform, such as its version."""
    return registry.platform(draft.platform).new_settings(_build_stub_network(draft))


def _build_stub_network(draft: Answers) -> Network:
    """Build a stub Network with only the platform's string settings, which determine the version of a new network."""
    model = registry.platform(draft.platform).settings
    answers = {key: draft.find_answer(("platform", key)) for key in model.model_fields} | {"type": draft.platform}
    settings = model.model_construct(None, **{key: text for key, text in answers.items() if isinstance(text, str)})
    fields: dict[str, Any] = {"platform": settings, "organizations": (), "clusters": ()}
    return Network.model_construct(**fields)


def _propose_for_cluster(draft: Answers, index: int, key: str) -> object:
    if index >= len(draft.clusters):
        return None
    row = draft.facts(index)
    if key == "name":
        return _name_clusters(draft)[index]
    if key == "domain":
        return _propose_domain(draft, index)
    if key == "provider":
        # changing the provider would change the releases of a running network
        return PROVIDERS.get(row.provider or "") if row and draft.find_answer(("name",)) not in row.networks else None
    return None


def _propose_organization_name(draft: Answers, index: int) -> str:
    """Propose an unused name. Later organizations are ignored, so that renaming one does not change earlier ones."""
    taken = [name for row in _list_facts(draft) if row for name in row.organizations]
    for earlier in range(index):
        name = draft.find_answer(("organizations", earlier, "name"))
        taken.append(_choose_organization_name(draft, earlier, taken) if name is None else name)
    return _choose_organization_name(draft, index, taken)


def _choose_organization_name(draft: Answers, index: int, taken: Sequence[str]) -> str:
    home = propose_home(draft, index)
    context = "" if home is None else str(draft.clusters[home]["context"])
    if draft.has_sample_names or not context or _TRIAL_CONTEXT.fullmatch(context):
        return organization_name(draft.platform, index, taken)
    return derive_organization_name(context, taken)


def _propose_for_organization(draft: Answers, index: int, key: str) -> object:
    if key == "name" and index < len(draft.organizations):
        return _propose_organization_name(draft, index)
    if key == "cluster" and draft.clusters:
        return draft.get(("clusters", propose_home(draft, index) or 0, "name"))
    return None


def _list_existing_networks(draft: Answers) -> set[str]:
    """Return the names of the other networks on the selected clusters."""
    return {name for row in _list_facts(draft) if row for name in row.networks} - {draft.find_answer(("name",))}


def _choose_network_number(draft: Answers) -> int:
    """Return a number that no network on the selected clusters uses, starting at 1.

    Proposed domains and ports depend on this number so that they stay unique, even after some earlier networks have been removed.
    """
    names = _list_existing_networks(draft)
    matches = (re.search(r"[0-9]{1,3}$", name) for name in names)
    numbers = [int(match[0]) for match in matches if match]
    return max([len(names), *numbers]) + 1


def role_field(platform: str) -> str:
    """Return the name of the organization field that holds the platform's nodes."""
    return registry.platform(platform).roles_field

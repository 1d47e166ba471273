"""Convert the objects of clusters to a Network, and list the settings that they do not reveal. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import get_args

from pydantic import ValidationError

from bevel_tui.network.load import validate_data
from bevel_tui.network.model import Cluster, Gateway, Network
from bevel_tui.network.rules import is_refusal
from bevel_tui.operations.adopt.pod_settings import describe_pods
from bevel_tui.operations.adopt.read_releases import ClusterContents
from bevel_tui.plan.build import build
from bevel_tui.platforms.common.adoption_records import AdoptedMember, AdoptedNamespace, Description, InstalledRelease
from bevel_tui.platforms.common.module_protocols import Adoption
from bevel_tui.platforms.common.platform import Platform
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.preset_problem import format_path
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.records.text.shell import quoted

#: the variable for Vault's token in the preset; the value itself is not read from a cluster
VAULT_TOKEN = "VAULT_TOKEN"  # noqa: S105 - a variable's name
_PROVIDERS = frozenset(get_args(Cluster.model_fields["provider"].annotation))


@dataclass(frozen=True, slots=True, kw_only=True)
class Adopted:
    """An adopted network. `unknown` contains settings that the clusters do not reveal, as pairs of the preset's field
    and a sentence. `managers` contains the namespaces of programs that continue to apply releases, such as Flux."""

    network: Network
    unknown: tuple[tuple[str, str], ...] = ()
    managers: Mapping[str, tuple[str, ...]]


@dataclass(frozen=True, slots=True)
class RunningNetwork:
    """A network that another program deployed. `kind` is its platform, `places` are its namespaces, and `clusters` are
    all that were read."""

    kind: str
    places: tuple[AdoptedNamespace, ...] = field(repr=False)
    clusters: tuple[ClusterContents, ...] = field(repr=False)

    @property
    def title(self) -> str:
        """The ledger's name."""
        return platform(self.kind).title

    @property
    def label(self) -> str:
        """The ledger's name and the namespaces, to choose the network from several."""
        return f"{self.title}: {', '.join(map(str, self.places))}"

    @property
    def managers(self) -> Mapping[str, tuple[str, ...]]:
        """Programs that continue to apply releases, such as Flux, each with its namespaces."""
        namespaces_by_manager: dict[str, list[str]] = {}
        for place in self.places:
            for manager in {release.manager for release in place.releases} - {""}:
                namespaces_by_manager.setdefault(manager, []).append(str(place))
        return {manager: tuple(sorted(namespaces)) for manager, namespaces in namespaces_by_manager.items()}

    def describe(self, name: str | None = None) -> Adopted:
        """Describe it as a preset. `name`: the network's name in it; default: made from the founder and the platform.

        Raises BevelError(USAGE) if a preset cannot describe it.
        """
        return _describe_network(self, name)


class NoNetworkError(BevelError):
    """The clusters contain no network to adopt."""


class SeveralNetworksError(BevelError):
    """The clusters contain more than one network. `networks` contains the title of each, and its namespaces."""

    def __init__(self, contexts_text: str, groups: Sequence[RunningNetwork]) -> None:
        self.networks = tuple((group.label, tuple(place.namespace for place in group.places)) for group in groups)
        super().__init__(
            Code.USAGE,
            f"There are {len(groups)} networks in {contexts_text}, but a preset describes only one.",
            details=tuple(title for title, _ in self.networks),
            remedy="Specify the namespaces for one network: " + " ".join(f"-n {name}" for name in self.networks[0][1]),
        )


def describe(clusters: Sequence[ClusterContents], name: str | None = None) -> Adopted:
    """Describe the only network in these clusters.

    Raises SeveralNetworksError for several networks, and BevelError(USAGE) for none or for one that a preset cannot
    describe.
    """
    networks = running_networks(clusters)
    if len(networks) > 1:
        raise SeveralNetworksError(_join_contexts(clusters), networks)
    return networks[0].describe(name)


def _describe_network(running: RunningNetwork, name: str | None) -> Adopted:
    kind = running.kind
    places = running.places
    clusters = running.clusters
    record = platform(kind)
    adoption = record.adoption()
    if adoption is None:
        raise BevelError(
            Code.USAGE,
            f"{record.title} networks cannot be adopted yet.",
            details=tuple(f"{place}: {len(place.releases)} releases" for place in places),
            remedy="To see their pods and releases, run bevel-tui status --context CONTEXT.",
        )
    try:
        _refuse_earlier_charts(record, places)
        description = adoption.describe(places)
    except ValueError as error:
        context = quoted(places[0].cluster)
        raise BevelError(
            Code.USAGE,
            f"A preset cannot describe this {record.title} network: {error}.",
            remedy="Nothing was written. These commands do not need a preset: "
            f"bevel-tui status --context {context}, bevel-tui diagnose --context {context}",
        ) from None
    try:
        document, unknown = _build_document(kind, clusters, description, name)
    except ValidationError as error:
        raise _unsupported_error(f"{format_path(tuple(e['loc']))}: {e['msg']}" for e in error.errors()) from None
    network = _validate_document(document)
    pods = describe_pods(network, description.members)
    if pods:
        network = _validate_document({**document, "pods": pods})
    unknown = [(path, sentence) for path, sentence in unknown if not _is_needless(path, network)]
    unknown += _report_releases(clusters, places)
    return Adopted(network=network, unknown=(*description.unknown, *unknown), managers=running.managers)


def _name_clusters(clusters: Sequence[ClusterContents]) -> dict[str, str]:
    """A unique name in the preset for each context."""
    names: dict[str, str] = {}
    for cluster in clusters:
        slug = _make_slug(cluster.context)
        names[cluster.context] = slug if slug not in names.values() else f"{slug[:59]}-{len(names) + 1}"
    return names


def _validate_document(document: dict[str, object]) -> Network:
    """Return the Network. Raises BevelError(USAGE) with all reasons why the other commands would refuse its preset."""
    network, problems = validate_data(document)
    errors = [f"{format_path(problem.path)}: {problem.message}" for problem in problems if is_refusal(problem)]
    if network is None or errors:
        raise _unsupported_error(errors)
    return network


def _unsupported_error(details: Iterable[str]) -> BevelError:
    return BevelError(
        Code.USAGE,
        "The clusters contain settings that a preset does not support.",
        details=tuple(details),
        remedy="Nothing was written. If the network has more clusters or namespaces, specify all of them. "
        "bevel-tui status and bevel-tui diagnose work without a preset.",
    )


def _is_needless(path: str, network: Network) -> bool:
    """Whether an unknown gateway of a cluster is irrelevant, because no deployment would install one there."""
    path_match = re.fullmatch(r"clusters\[(\d+)\]\.existing_gateway", path)
    if path_match is None:
        return False
    cluster = network.clusters[int(path_match[1])].name
    try:
        steps = build(network).steps
    except BevelError:
        return False
    return not any(isinstance(s, ReleaseStep) and s.organization is None and s.cluster == cluster for s in steps)


def _report_releases(clusters: Sequence[ClusterContents], places: Sequence[AdoptedNamespace]) -> list[tuple[str, str]]:
    """Report the releases that Helm did not complete, and those whose Application takes values from files."""
    sentences = [(name, f"release {name} {end}") for cluster in clusters for name, end in cluster.incomplete.items()]
    for cluster in clusters:
        for name, files in cluster.values_files.items():
            sentence = f"values of release {name} in {', '.join(files)} of the Git repository; compare them"
            sentences.append((name, sentence))
    return [("organizations", text) for name, text in sentences if name.rpartition("/")[0] in map(str, places)]


def _refuse_earlier_charts(record: Platform, places: Sequence[AdoptedNamespace]) -> None:
    """Raise ValueError if a release has a chart of Bevel before v1.1.0."""
    for place in places:
        for release in place.releases:
            first = record.first_chart_versions.get(release.chart)
            version = re.match(r"\d+\.\d+\.\d+", release.chart_version)
            if first and version and tuple(map(int, version[0].split("."))) < first:
                raise ValueError(
                    f"release {release.name} in {place} uses {release.chart} {release.chart_version}, a chart from before Bevel "
                    "v1.1.0, which has different values"
                )


def running_networks(clusters: Sequence[ClusterContents]) -> tuple[RunningNetwork, ...]:
    """The networks in these clusters that bevel-tui did not deploy. Raises NoNetworkError."""
    by_platform: dict[str, list[AdoptedNamespace]] = {}
    for cluster in clusters:
        for kind, places in cluster.places.items():
            by_platform.setdefault(kind, []).extend(places)
    groups: list[RunningNetwork] = []
    for kind, places in by_platform.items():
        adoption = platform(kind).adoption()
        for group in _group_networks(adoption, places) if adoption else [places]:
            groups.append(RunningNetwork(kind, tuple(group), tuple(clusters)))
    if not groups:
        raise _no_network_error(clusters)
    return tuple(groups)


def _group_networks(adoption: Adoption, places: Iterable[AdoptedNamespace]) -> list[list[AdoptedNamespace]]:
    """The namespaces of each network. Those of one network share a genesis, a channel or a CA certificate."""
    groups: list[tuple[set[str], list[AdoptedNamespace]]] = []
    for place in places:
        shared_values = set(adoption.shared(place))
        matching_groups = [group for group in groups if group[0] & shared_values]
        joined = [member for _, members in matching_groups for member in members]
        groups = [group for group in groups if group not in matching_groups]
        groups.append((shared_values.union(*(group[0] for group in matching_groups)), [*joined, place]))
    return [members for _, members in groups]


def _no_network_error(clusters: Sequence[ClusterContents]) -> NoNetworkError:
    contexts_text = _join_contexts(clusters)
    managed = sorted({name for cluster in clusters for name in cluster.managed})
    if managed:
        return NoNetworkError(
            Code.USAGE,
            f"bevel-tui deployed {', '.join(managed)} in {contexts_text} itself; there is nothing to adopt.",
            remedy=f"Open it: bevel-tui dashboard --context {quoted(clusters[0].context)}",
        )
    return NoNetworkError(
        Code.USAGE,
        f"No releases of Bevel's charts were found in {contexts_text}.",
        remedy="Specify the network's contexts with --context. If Argo CD deployed the network, also specify the context "
        "of the cluster in which Argo CD runs. Besu and GoQuorum networks from Bevel versions earlier than v1.0.0 use charts that a preset "
        "cannot describe.",
    )


def _join_contexts(clusters: Sequence[ClusterContents]) -> str:
    return ", ".join(cluster.context for cluster in clusters)


# ---------------------------------------------------------------- the document


def _build_document(
    kind: str, clusters: Sequence[ClusterContents], description: Description, name: str | None
) -> tuple[dict[str, object], list[tuple[str, str]]]:
    releases = [release for member in description.members for release in member.place.releases]
    gateway = _find_gateway_type(releases)
    names = _name_clusters(clusters)
    entries, unknown = _build_clusters(clusters, description, names, gateway)
    vault, vault_questions = _describe_vault(releases)
    ports = [port for member in description.members for port in member.ports.values()]
    homes = {entry["name"]: entry for entry in entries}
    document: dict[str, object] = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": name or _make_slug(f"{description.members[0].name}-{kind}")[:40].strip("-"),
        "platform": {"type": kind, **description.platform},
        "gateway": {"type": gateway, **_find_port_range(ports)},
        "clusters": entries,
        "organizations": [
            _build_organization(kind, member, homes[names[member.place.cluster]], gateway)
            for member in description.members
        ],
        **({"vault": vault} if vault else {}),
    }
    return document, unknown + vault_questions


def _find_commonest(texts: Iterable[str]) -> str:
    """The most frequent text that is not empty, and the first among equals. Empty without any."""
    return next((text for text, _ in Counter(texts).most_common() if text), "")


def _find_gateway_type(releases: Iterable[InstalledRelease]) -> str:
    proxies = (_read_proxy(release, "provider") for release in releases)
    return _find_commonest(proxy for proxy in proxies if proxy != "none") or "none"


def _build_clusters(
    clusters: Sequence[ClusterContents], description: Description, names: Mapping[str, str], gateway: str
) -> tuple[list[dict[str, object]], list[tuple[str, str]]]:
    """The entries of the clusters that have members, and their open questions."""
    entries: list[dict[str, object]] = []
    unknown = []
    for cluster in clusters:
        places = [member.place for member in description.members if member.place.cluster == cluster.context]
        if not places:
            continue
        releases = [release for place in places for release in place.releases]
        entry, open_questions = _build_cluster(cluster, releases, names[cluster.context], gateway)
        unknown += [(f"clusters[{len(entries)}].{key}", sentence) for key, sentence in open_questions]
        entries.append({**entry, **description.clusters.get(cluster.context, {})})
    return entries, unknown


def _build_organization(
    kind: str, member: AdoptedMember, home: Mapping[str, object], gateway: str
) -> dict[str, object]:
    """`home` is the entry of its cluster, which has the domain of most hosts there."""
    record = platform(kind)
    domain = _find_suffix(member.place.releases, gateway)
    conventional = member.place.namespace == f"{member.name}-{record.namespace_suffix}"
    return {
        "name": member.name,
        "cluster": home["name"],
        **({} if conventional else {"namespace": member.place.namespace}),
        "state": "existing",
        **({"release_names": dict(member.names)} if member.names else {}),
        **({"release_ports": dict(member.ports)} if member.ports else {}),
        **member.more,
        **({record.roles_field: dict(member.nodes)} if record.roles(**member.nodes) != record.roles() else {}),
        **({"domain": domain} if gateway != "none" and domain not in ("", home.get("domain")) else {}),
    }


def _build_cluster(
    cluster: ClusterContents, releases: Sequence[InstalledRelease], name: str, gateway: str
) -> tuple[dict[str, object], list[tuple[str, str]]]:
    entry: dict[str, object] = {"name": name, "context": cluster.context}
    if cluster.source is not None:
        entry.update(context=cluster.source.context, kubeconfig=cluster.source.kubeconfig)
    provider = _find_provider(releases)
    if provider:
        entry["provider"] = provider
    if gateway == "none":
        return entry, []
    suffix = _find_suffix(releases, gateway)
    if suffix:
        entry["domain"] = suffix
    for candidate in cluster.gateways or ():
        if candidate.kind == gateway:
            return {**entry, "existing_gateway": {"namespace": candidate.namespace, "service": candidate.service}}, []
    reason = "Services cannot be read" if cluster.gateways is None else f"no Service for {gateway} was recognised"
    sentence = f"{reason}; specify the gateway's Service, or a deployment will install another gateway"
    return entry, [("existing_gateway", sentence)]


def _find_provider(releases: Iterable[InstalledRelease]) -> str:
    """The cloud provider that most releases with volumes name. Others may have the chart's default, which has no effect
    there."""
    naming = [release for release in releases if release.text("global.cluster.provider") in _PROVIDERS]
    with_volumes = [release for release in naming if release.value("storage")]
    return _find_commonest(release.text("global.cluster.provider") for release in with_volumes or naming)


def _read_proxy(release: InstalledRelease, key: str) -> str:
    """Return a value about the gateway. Some charts have these values outside `global`."""
    return release.text(f"global.proxy.{key}") or release.text(f"proxy.{key}")


def _find_suffix(releases: Iterable[InstalledRelease], gateway: str) -> str:
    """The domain of most hosts behind the gateway. Empty without any."""
    return _find_commonest(
        (_read_proxy(release, "externalUrlSuffix") or _read_proxy(release, "external_url")).lower()
        for release in releases
        if _read_proxy(release, "provider") == gateway
    )


def _describe_vault(releases: Iterable[InstalledRelease]) -> tuple[dict[str, object] | None, list[tuple[str, str]]]:
    for release in releases:
        address = release.text("global.vault.address")
        if release.text("global.vault.type", "hashicorp") != "hashicorp" or not address:
            continue
        vault: dict[str, object] = {
            "address": address,
            "token": {"env": VAULT_TOKEN},
            "secret_engine": release.text("global.vault.secretEngine", "secretsv2"),
        }
        sentence = f"set {VAULT_TOKEN} before you add an organization; it is not needed otherwise"
        return vault, [("vault.token", sentence)]
    return None, []


def _find_port_range(ports: Sequence[int]) -> dict[str, str]:
    """The gateway's port range, if the default does not contain all ports in use. Port 443 belongs to no range."""
    ports = [port for port in ports if port != 443]
    low, _, high = str(Gateway.model_fields["p2p_ports"].default).partition("-")
    if all(int(low) <= port <= int(high) for port in ports):
        return {}
    return {"p2p_ports": f"{min(ports)}-{max(ports) + int(high) - int(low)}"}


def _make_slug(text: str) -> str:
    """A name for the preset: lower-case letters, digits and dashes."""
    return re.sub(r"[^a-z0-9]+", "-", text.lower()).strip("-")[-63:].strip("-") or "cluster"

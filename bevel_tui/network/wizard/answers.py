"""Store the wizard's answers, including invalid ones, so that no input is lost.

If a question disappears, for example because the user switches platforms, its answer is kept in case the question
returns. Unanswered questions use a proposed value. `Draft.document` returns the preset that would be saved.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import pairwise
from typing import Any, Literal

from bevel_tui.network.access.ways import list_unchosen_ways
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import validate_data
from bevel_tui.network.model import API_VERSION, Network
from bevel_tui.network.needed_ranges import LOCAL_RANGES, RANGES_PATH, SANDBOX_RANGES, is_closed_by_ranges
from bevel_tui.network.rules.load_balancers import (
    AWS_INTERNAL,
    AWS_SCHEME,
    AWS_TARGETS,
    NO_CLIENT_IP_PRESERVATION,
    has_aws_scheme,
)
from bevel_tui.network.save import to_tree
from bevel_tui.network.wizard import access_answers, proposals
from bevel_tui.network.wizard.choices import refusals_by_gateway
from bevel_tui.network.wizard.fields import Field, field
from bevel_tui.network.wizard.proposals import proposal, role_field
from bevel_tui.platforms.common.quorums import MIN_CLUSTERS
from bevel_tui.platforms.registry import PLATFORMS, platform
from bevel_tui.records.chain_ids import draw_chain_id
from bevel_tui.records.pods import merge_trees
from bevel_tui.records.preset_problem import PresetProblem, error
from bevel_tui.records.survey import FoundGateway, SurveyRow
from bevel_tui.text.address_names import AUTO
from bevel_tui.text.yaml_paths import YamlPath

#: path prefix for answers that are not stored directly in a preset
SWITCH = "~"
ACCESS: YamlPath = (SWITCH, "reach")
#: Sets the gateway's type and edition, and which clusters have one. An answer is ``TYPE``, ``TYPE:EDITION`` or
#: ``TYPE:existing``.
GATEWAY_CHOICE: YamlPath = (SWITCH, "gateway")
#: Moves the organization with the given index to the front.
FOUNDER_CHOICE: YamlPath = (SWITCH, "founder")
#: Says who creates the DNS records. An answer is a `dns.mode`, or `BY_ADDRESS` for hostnames that need no records.
RECORDS_CHOICE: YamlPath = (SWITCH, "records")
BY_ADDRESS = "address"
EXCHANGE_CHOICE: YamlPath = (SWITCH, "exchange")
#: the fields in a ledger's settings that list organizations by name
MEMBER_LISTS = ("participants", "organizations")
#: switch -> its possible answers; the first is the default, which leaves the section out of the preset
SWITCHES: Mapping[str, tuple[str, ...]] = {
    "keys": ("secrets", "vault"),
    "images": ("public", "private"),
    "charts": ("default", "path", "repository", "oci"),
    "gateway-charts": ("default", "path", "repository", "oci"),
    "edge": ("install", "existing"),
    "scheme": ("public", "internal"),
    "names": ("domain", "address"),
    "exchange": ("git", "folder", "none"),
    "monitoring": ("none", "prometheus"),
    "reach": tuple(access_answers.ACCESS_ANSWERS),
}
#: the switches whose second answer adds a section to the preset
_SECTIONS = {"keys": "vault", "images": "registry", "monitoring": "monitoring"}
#: the switches for the fields of `charts`
_CHART_SOURCES = {"charts": "ledger", "gateway-charts": "gateways"}
#: the clusters' proposed names in drafts of version 0.12.0 and earlier, by which their organizations refer to them
_EARLIER_CLUSTER_NAMES = {"sandbox-1": "east", "sandbox-2": "west", "sandbox-3": "north", "sandbox-4": "south"}


@dataclass(frozen=True, slots=True)
class ValidationResult:
    """The result of validation: the Network if there are no errors, and all problems."""

    network: Network | None
    problems: tuple[PresetProblem, ...]

    def at(self, path: YamlPath) -> tuple[PresetProblem, ...]:
        """Return the problems with one field, including those with its nested values."""
        return tuple(p for p in self.problems if place(p)[: len(path)] == path)

    @property
    def errors(self) -> tuple[PresetProblem, ...]:
        """Problems that prevent a deployment."""
        return tuple(p for p in self.problems if p.severity == "error")


def place(problem: PresetProblem) -> YamlPath:
    """Return the path of the field that a problem refers to. For a missing value, this is where the value should be."""
    return (*problem.path, problem.field) if problem.code == "missing" else problem.path


class Draft:
    """The wizard's answers, keyed by their path in the preset.

    Paths that start with `SWITCH` are switches, which are answers that are not stored directly in the preset. The path
    of a per-cluster switch ends with the cluster's index. A cluster without a context belongs to another operator.
    """

    def __init__(self) -> None:
        self._tree: dict[str, Any] = {"gateway": {}, "clusters": [], "organizations": [], "dns": {}}
        self._platform: str | None = None
        self._settings: dict[str, dict[str, Any]] = {}
        self._switches: dict[tuple[str, ...], str] = {}
        self._parked: dict[str, dict[str, Any]] = {}
        self._facts: dict[str, SurveyRow] = {}
        self._cached_result: ValidationResult | None = None
        #: False if the answers came from a preset, whose network may be running and then keeps its values for omitted
        #: settings
        self.is_new = True
        #: whether the answers only make a member's row, for a network that another company founds
        self.is_joining = False
        #: what a joining member's signing key was created for, which decides where it is stored
        self.key_place: list[str] = []
        #: whether to propose sample organizations, because a draft of version 0.12.0 or earlier may refer to them
        self.has_sample_names = False
        #: the platform whose voters stay where a preset or an earlier version's draft has them, instead of being spread
        self.kept_layout: str | None = None
        #: the chain ID to propose for a new network
        self.chain_id: int | None = draw_chain_id()
        #: the answer to `ACCESS` that describes the loaded preset, which stays as it is until the user picks another
        self.loaded_reach = ""
        #: whether the answers came from a preset with an `exposure` section, which is kept even without a gateway
        self._has_exposure = False
        #: whether that preset states source ranges, so that removing them must be stated too
        self._has_ranges = False
        #: the data that `needs_ranges` has last judged, and the result
        self._range_need: tuple[object, bool] = (None, False)
        #: cluster index -> its organizations, tracked while another cluster has the same name
        self._residents: dict[int, list[dict[str, Any]]] = {}
        #: organization index -> the name by which lists refer to it, while another one has the same name
        self._listed_names: dict[int, str] = {}

    @classmethod
    def of(cls, network: Network) -> Draft:
        """Create a draft from an existing Network. All values are stored as explicit answers rather than proposals."""
        draft = cls()
        tree = to_tree(network)
        draft.is_new = False
        draft.kept_layout = network.platform.type
        draft._platform = network.platform.type
        draft._settings[network.platform.type] = {k: v for k, v in tree.pop("platform").items() if k != "type"}
        for name in ("apiVersion", "kind"):
            tree.pop(name)
        tree.setdefault("dns", {})
        tree["gateway"] = network.gateway.model_dump(mode="json")
        if network.gateway.type != "ambassador":
            tree["gateway"].pop("edition")
        tree["dns"].setdefault("mode", network.dns.mode)
        draft._tree = tree
        _add_node_counts(network, tree["organizations"])
        draft._has_exposure = bool(tree.get("exposure"))
        draft._has_ranges = "source_ranges" in tree.get("exposure", {})
        draft.loaded_reach = access_answers.read_access_answer(network)
        draft.chain_id = None
        draft._switches = _read_switches(network)
        if all(entry.get("domain") == AUTO for entry in tree["clusters"]):
            draft._switches[("names",)] = "address"
            for entry in tree["clusters"]:
                del entry["domain"]
        return draft

    def load(self, network: Network | None) -> None:
        """Replace all answers with those for `network`, or clear them if it is None.

        Cluster survey results are kept.
        """
        other = Draft() if network is None else Draft.of(network)
        vars(self).update(vars(other), _facts=self._facts)

    def export(self) -> dict[str, Any]:
        """Return all answers, including invalid ones, as plain data for `restore`. The result is not a copy."""
        return {
            "tree": {**self._tree, "organizations": self.organizations},
            "platform": self._platform,
            "settings": self._settings,
            "switches": [[*key, answer] for key, answer in self._switches.items()],
            "is_new": self.is_new,
            "kept_layout": self.kept_layout,
            "has_exposure": self._has_exposure,
            "has_ranges": self._has_ranges,
            "loaded_reach": self.loaded_reach,
            "chain_id": self.chain_id,
            "is_joining": self.is_joining,
            "key_place": self.key_place,
            "has_sample_names": self.has_sample_names,
        }

    def restore(self, exported: Mapping[str, Any]) -> None:
        """Replace all answers with the output of `export`. Cluster survey results are kept."""
        self.load(None)
        self._tree = copy.deepcopy(exported["tree"])
        self._platform = exported["platform"]
        self._settings = copy.deepcopy(exported["settings"])
        self._switches = {tuple(key): answer for *key, answer in exported["switches"]}
        self.is_new = exported["is_new"]
        self._has_exposure = exported["has_exposure"]
        # Drafts of version 0.12.0 and earlier lack these keys, and answer "everyone" for a preset that says nothing.
        self._has_ranges = exported.get("has_ranges", False)
        self.chain_id = exported.get("chain_id", self.chain_id if self.is_new else None)
        self.loaded_reach = exported.get("loaded_reach", "" if self.is_new else access_answers.UNSTATED)
        if "loaded_reach" not in exported and not self.is_new and self.get(ACCESS) == "everyone":
            self.set(ACCESS, None)
        self.is_joining = exported.get("is_joining", False)
        self.key_place = list(exported.get("key_place", ()))
        self.has_sample_names = exported.get("has_sample_names", True)
        for entry in () if "has_sample_names" in exported else self._tree["clusters"]:
            if entry.get("context") in _EARLIER_CLUSTER_NAMES:
                entry.setdefault("name", _EARLIER_CLUSTER_NAMES[entry["context"]])
        # Drafts of version 0.8.0 and earlier have no such key, and do not store the nodes that were proposed.
        has_layout = not self.is_new or len(self.clusters) >= MIN_CLUSTERS
        self.kept_layout = exported.get("kept_layout", self.platform if has_layout else None)

    # ------------------------------------------------------------ asking and answering

    @property
    def platform(self) -> str:
        """The chosen or proposed platform."""
        return self._platform or proposals.PLATFORM

    @property
    def gateway(self) -> str:
        """The chosen or proposed gateway."""
        return str(self._tree["gateway"].get("type") or proposals.propose_gateway(self))

    @property
    def clusters(self) -> Sequence[Mapping[str, object]]:
        """The answers for each cluster, without proposals."""
        return self._tree["clusters"]  # type: ignore[no-any-return]

    @property
    def organizations(self) -> Sequence[Mapping[str, object]]:
        """The answers for each organization, without proposals.

        If there are no organizations yet, the list is filled with the proposed number of empty entries.
        """
        organizations: list[dict[str, Any]] = self._tree["organizations"]
        if not organizations and self.clusters:
            organizations.extend({} for _ in range(self._count_proposed_organizations(len(self.contexts))))
        return organizations

    def get(self, path: YamlPath) -> Any:
        """Return the answer at `path`, falling back to the proposal and then to None."""
        if path == GATEWAY_CHOICE:
            return self._read_gateway_choice()
        if path == FOUNDER_CHOICE:
            return "0"
        if path == ACCESS:
            return self.reach
        if path == RECORDS_CHOICE:
            return BY_ADDRESS if self.has_address_names else self.get(("dns", "mode")) or "manual"
        if path[0] == SWITCH:
            return self._switches.get(tuple(map(str, path[1:]))) or SWITCHES[str(path[1])][0]
        answer = self.find_answer(path)
        if answer is None and path == RANGES_PATH:
            return self._propose_ranges()
        return proposal(self, path) if answer is None else answer

    def show(self, asked: Field) -> str:
        """Return a field's answer as text, falling back to the proposal and then to the model's default."""
        value = self.get(asked.path)
        return asked.show(asked.default if value is None else value)

    def list_names(self, key: Literal["clusters", "organizations"]) -> list[str]:
        """Return the chosen or proposed name of each cluster or organization."""
        count = len(self.clusters if key == "clusters" else self.organizations)
        return [str(self.get((key, index, "name"))) for index in range(count)]

    def find_answer(self, path: YamlPath) -> Any:
        """Return the user's answer at `path`, or None if there is none."""
        if path == ("platform", "type"):
            return self._platform
        node: Any = self._tree
        if path[0] == "platform":
            node = self._settings.get(self.platform, {})
            path = path[1:]
        for part in path:
            try:
                node = node[part]
            except (KeyError, IndexError, TypeError):
                return None
        return node

    def set(self, path: YamlPath, value: object) -> None:
        """Set an answer, or remove it if `value` is None. A new name also replaces the references to the old one."""
        self._cached_result = None
        if path == GATEWAY_CHOICE:
            self._choose_gateway(str(value))
        elif path == FOUNDER_CHOICE:
            index = int(str(value))
            self.move_organization(index, -index)
        elif path == RECORDS_CHOICE:
            self._choose_records(value)
        elif path[0] == SWITCH:
            self._switches[tuple(map(str, path[1:]))] = "" if value is None else str(value)
        elif path == ("platform", "type"):
            self._choose_platform(None if value is None else str(value))
        else:
            self._set_field(path, value)

    def _choose_records(self, answer: object) -> None:
        self.set((SWITCH, "names"), BY_ADDRESS if answer == BY_ADDRESS else "domain")
        self.set(("dns", "mode"), None if answer == BY_ADDRESS else answer)

    def _choose_platform(self, name: str | None) -> None:
        previous = self.platform
        self._platform = name
        if self.platform == previous:
            return
        self.set(ACCESS, None)  # the answers let strangers do different things on each ledger
        self._drop_unusable_gateway()

    def _set_field(self, path: YamlPath, value: object) -> None:
        renames = path[0] in ("clusters", "organizations") and path[2:] == ("name",)
        if renames and path[0] == "organizations" and any(_find_member_lists(self._settings)):
            self._pin_names()  # proposed names would make way for the typed one, and lose their references
        old = str(self.get(path)) if renames else ""
        node: Any = self._tree
        if path[0] == "platform":
            node = self._settings.setdefault(self.platform, {})
            path = path[1:]
        for part, after in pairwise(path):
            node = _get_or_create(node, part, [] if isinstance(after, int) else {})
        if value is None:
            node.pop(path[-1], None)
        else:
            node[path[-1]] = value
        if renames and path[0] == "clusters":
            self._update_cluster_references(int(path[1]), old)
        elif renames:
            self._update_organization_references(int(path[1]), old)

    def _update_organization_references(self, index: int, old: str) -> None:
        old = self._listed_names.pop(index, old)
        names = self.list_names("organizations")
        if names.count(names[index]) > 1:
            self._listed_names[index] = old
        elif old not in names:
            for members in _find_member_lists(self._settings):
                members[:] = [names[index] if name == old else name for name in members]

    def _update_cluster_references(self, index: int, old: str) -> None:
        """Update the organizations in a renamed cluster, allowing for two clusters to briefly share a name while the
        user types.
        """
        new = str(self.get(("clusters", index, "name")))
        if index in self._residents:
            residents = self._residents.pop(index)
        else:
            other_residents = {id(entry) for entries in self._residents.values() for entry in entries}
            organizations_here = [entry for entry in self._tree["organizations"] if entry.get("cluster") == old]
            residents = [entry for entry in organizations_here if id(entry) not in other_residents]
        for entry in residents:
            entry["cluster"] = new
        if any(self.get(("clusters", i, "name")) == new for i in range(len(self.clusters)) if i != index):
            self._residents[index] = residents

    # ------------------------------------------------------------ the gateway

    def _read_gateway_choice(self) -> str:
        if any(map(self.list_existing_keys, range(len(self.clusters)))):
            return f"{self.gateway}:existing"
        if self.gateway == "ambassador":
            return f"ambassador:{self.show(field(('gateway', 'edition')))}"
        return self.gateway

    def _choose_gateway(self, choice: str) -> None:
        """Store an answer to `GATEWAY_CHOICE`. If a gateway was found in only some clusters, the others get a new one."""
        if choice == self._read_gateway_choice():  # keeps the exceptions that the user has made for single clusters
            return
        name, _, variant = choice.partition(":")
        self.set(("gateway", "type"), name)
        if variant not in ("", "existing"):
            self.set(("gateway", "edition"), variant)
        indexes = self.own_indexes
        existing = (self.find_gateways(name) or indexes) if variant == "existing" else ()
        for index in indexes:
            self.set((SWITCH, "edge", index), "existing" if index in existing else "install")

    def find_gateways(self, kind: str) -> dict[int, FoundGateway]:
        """Return the first gateway of a kind that the survey found in each cluster, by the cluster's index."""
        gateways: dict[int, FoundGateway] = {}
        for index in range(len(self.clusters)):
            row = self.facts(index)
            for gateway in (row.gateways or ()) if row else ():
                if gateway.kind == kind:
                    gateways.setdefault(index, gateway)
        return gateways

    def list_gateway_refusals(self) -> Mapping[str, str | None]:
        """Map each gateway to the reason why this network can't use it, or to None if it can."""
        homes = {self.get(("organizations", index, "cluster")) for index in range(len(self.organizations))}
        return refusals_by_gateway(self.platform, len(homes))

    def _drop_unusable_gateway(self) -> None:
        if self.find_answer(("gateway", "type")) and self.list_gateway_refusals().get(self.gateway):
            self.set(("gateway", "type"), None)
            for index in range(len(self.clusters)):
                self.set((SWITCH, "edge", index), None)

    # ------------------------------------------------------------ clusters

    @property
    def is_on_this_machine(self) -> bool:
        """Whether all clusters are simulated, or will be created on this machine."""
        rows = map(self.facts, self.own_indexes)
        return all(row and (row.simulated or row.is_planned) for row in rows)

    def record_survey_row(self, row: SurveyRow) -> None:
        """Store a cluster's survey result, which is used to propose values for that cluster."""
        self._cached_result = None
        self._facts[row.context] = row

    def facts(self, index: int) -> SurveyRow | None:
        """Return the survey result for the cluster at `index`, if there is one."""
        return self._facts.get(str(self.clusters[index].get("context", "")))

    def pick(self, contexts: Sequence[str]) -> None:
        """Select these contexts, in this order.

        The answers for a deselected context are kept in case it is selected again.
        """
        self._cached_result = None
        self._residents.clear()
        self._resize_organizations(len(contexts))
        previous = self._tree["clusters"]
        cluster_switches = {key: self._switches.pop(key) for key in list(self._switches) if len(key) > 1}
        self._parked |= {entry["context"]: entry for entry in previous if "context" in entry}
        clusters = self._tree["clusters"] = [self._parked.get(context, {"context": context}) for context in contexts]
        for index, entry in enumerate(previous):
            if "context" not in entry:
                clusters.insert(len(clusters) if self.is_new else index, entry)
        for (name, position), answer in cluster_switches.items():  # move each switch to its cluster's new index
            if previous[int(position)] in clusters:
                self._switches[name, str(clusters.index(previous[int(position)]))] = answer
        self._drop_unusable_gateway()

    def _resize_organizations(self, cluster_count: int) -> None:
        """Keep one organization per cluster, unless the user has chosen their number. No edited one is removed."""
        if self._has_proposed_count():
            self._fit_organizations(cluster_count)

    def _has_proposed_count(self) -> bool:
        count = sum(not proposals.is_pasted(entry) for entry in self._tree["organizations"])
        return self.is_new and count == self._count_proposed_organizations(len(self.contexts))

    def _count_proposed_organizations(self, cluster_count: int) -> int:
        return proposals.organization_count(cluster_count, has_partners=self.is_joining or self.has_partners)

    def _fit_organizations(self, cluster_count: int) -> None:
        own = [entry for entry in self._tree["organizations"] if not proposals.is_pasted(entry)]
        pasted = [entry for entry in self._tree["organizations"] if proposals.is_pasted(entry)]
        while own and not own[-1]:
            own.pop()
        while (own or pasted) and len(own) < self._count_proposed_organizations(cluster_count):
            own.append({})
        self._tree["organizations"] = own + pasted

    @property
    def contexts(self) -> tuple[str, ...]:
        """The selected contexts."""
        return tuple(str(self.clusters[index]["context"]) for index in self.own_indexes)

    @property
    def own_indexes(self) -> list[int]:
        """The indexes of the clusters that have a context."""
        return [index for index, cluster in enumerate(self.clusters) if "context" in cluster]

    # ------------------------------------------------------------ other companies

    @property
    def has_partners(self) -> bool:
        """Whether other companies run organizations, and sign what they hand over."""
        return any(map(proposals.is_pasted, self._tree["organizations"]))

    def add_partner(self, cluster: Mapping[str, object], organization: Mapping[str, object]) -> None:
        """Add another company's cluster and organization, which has a signing key."""
        self._cached_result = None
        organizations = [*self.organizations, {**organization, "cluster": cluster["name"], "managed": False}]
        has_proposed_count = self._has_proposed_count()
        self._tree["organizations"] = organizations
        self._tree["clusters"].append(dict(cluster))
        if has_proposed_count:
            self._fit_organizations(len(self.contexts))
        if self.has_address_names and self.is_new:  # the others need the hostnames before any gateway has an address
            self.set(RECORDS_CHOICE, None)
        self._drop_unusable_gateway()

    def _remove_partner(self, index: int) -> None:
        has_proposed_count = self._has_proposed_count()
        home = self._tree["organizations"].pop(index)["cluster"]
        if all(entry.get("cluster") != home for entry in self._tree["organizations"]):
            self._remove_foreign_cluster(home)
        if not any("signing_key" in entry for entry in self._tree["organizations"]):
            self._tree.pop("consortium", None)
        if has_proposed_count:
            self._fit_organizations(len(self.contexts))

    def _remove_foreign_cluster(self, name: str) -> None:
        for index, entry in enumerate(self.clusters):
            if "context" not in entry and entry["name"] == name:
                del self._tree["clusters"][index]
                switches = {key: self._switches.pop(key) for key in list(self._switches) if len(key) > 1}
                for (switch, position), answer in switches.items():
                    if int(position) != index:
                        self._switches[switch, str(int(position) - (int(position) > index))] = answer
                return

    # ------------------------------------------------------------ organizations

    def add_organization(self) -> int:
        """Add an organization with proposed values and return its index."""
        self._cached_result = None
        self._tree["organizations"] = [*self.organizations, {}]
        return len(self._tree["organizations"]) - 1

    def find_home(self, index: int) -> int | None:
        """Return the index of an organization's cluster, even while two clusters have the same name."""
        entry = self.organizations[index]
        if "cluster" not in entry:
            return proposals.propose_home(self, index)
        for home, residents in self._residents.items():
            if any(resident is entry for resident in residents):
                return home
        names = enumerate(self.list_names("clusters"))
        return next((home for home, name in names if name == entry["cluster"] and home not in self._residents), None)

    def remove_organization(self, index: int) -> None:
        """Remove an organization, unless it is the only one."""
        self._cached_result = None
        if proposals.is_pasted(self.organizations[index]):
            self._remove_partner(index)
        elif len(self.organizations) > 1:
            self._pin_names()
            del self._tree["organizations"][index]

    def move_organization(self, index: int, by: int) -> int:
        """Move an organization up or down and return its new index. The first organization is the network's founder."""
        self._cached_result = None
        organizations = self._tree["organizations"] = list(self.organizations)
        target = min(max(index + by, 0), len(organizations) - 1)
        self._pin_names()
        organizations.insert(target, organizations.pop(index))
        return target

    def _pin_names(self) -> None:
        """Store the proposed names and clusters as answers, so that they do not change when the organizations are
        reordered.
        """
        for i, entry in enumerate(self._tree["organizations"]):
            for key in ("name", "cluster"):
                entry.setdefault(key, self.get(("organizations", i, key)))

    # ------------------------------------------------------------ the document

    def document(self) -> dict[str, Any]:
        """Return the preset as plain data, combining the answers with the proposals."""
        preset = self._build_document()
        exposure = preset["exposure"] = copy.deepcopy(self._tree.get("exposure", {}))
        if self.gateway == "none" and not self._has_exposure:
            exposure.clear()
        elif ranges := self.get(RANGES_PATH):
            exposure["source_ranges"] = ranges
        if self.has_chosen_access:
            answer = self.reach if self.asks_for_access else "members"
            access_answers.write_access_answer(preset, answer, is_new=self.is_new)
            if answer == "everyone" and not self.is_new and self.find_answer(("platform", "node_allowlist")):
                preset["platform"]["node_allowlist"] = False
        if self._has_ranges:
            exposure.setdefault("source_ranges", [])
        preset["exposure"] = _without_empty(exposure, keep=("source_ranges",) if self._has_ranges else ())
        return _without_empty(preset, keep=("clusters", "organizations", *_SECTIONS.values()))

    def _build_document(self) -> dict[str, Any]:
        """Return the preset without `exposure` and without the answer to `ACCESS`."""
        tree = copy.deepcopy(self._tree)
        preset = {"apiVersion": API_VERSION, "kind": "Network", "name": self.get(("name",))}
        if self.is_new:  # set these explicitly, so that an exported preset describes the same network
            preset["defaults"] = self.get(("defaults",))
            tree["pods"] = {"size": self.get(("pods", "size")), **tree.get("pods", {})}
        preset["platform"] = self._platform_settings()
        gateway = {"type": self.gateway, "p2p_ports": self.get(("gateway", "p2p_ports")), **tree.pop("gateway")}
        if self.gateway != "ambassador":
            gateway.pop("edition", None)
        preset["gateway"] = _without_empty(gateway)
        preset["clusters"] = [self._cluster(i, entry) for i, entry in enumerate(tree.pop("clusters"))]
        entries = copy.deepcopy([dict(entry) for entry in self.organizations])
        tree.pop("organizations")
        preset["organizations"] = [self._organization(i, entry) for i, entry in enumerate(entries)]
        preset["dns"] = self._dns(tree.pop("dns"))
        for switch, section in _SECTIONS.items():
            if self.get((SWITCH, switch)) == SWITCHES[switch][0]:
                tree.pop(section, None)
            else:
                tree.setdefault(section, {})
        preset["charts"] = self._charts(tree.pop("charts", {}))
        tree.pop("exposure", None)
        if "consortium" in tree:
            tree["consortium"] = self._consortium(tree["consortium"])
        preset["pods"] = _without_empty(tree.pop("pods", {}))
        for section in ("charts", "dns", "pods"):
            if not preset[section]:
                del preset[section]
        return {**preset, **tree}

    @property
    def by_address(self) -> bool:
        """Whether the nodes connect by IP address and so do not need a domain."""
        return platform(self.platform).nodes_by_address

    @property
    def has_address_names(self) -> bool:
        """Whether hostnames are derived from the gateway's IP address instead of a cluster domain."""
        return self.get((SWITCH, "names")) == "address" and self.gateway != "none" and not self.by_address

    @property
    def reach(self) -> str:
        """Who may connect to the network. A new one is closed until the user decides otherwise."""
        answer = self._switches.get(("reach",)) or self.loaded_reach or "members"
        return self._adapt_reach(answer)

    def _adapt_reach(self, answer: str) -> str:
        if not self.has_entrance:
            return answer if answer in access_answers.OPEN_TO_PODS else "members"
        return access_answers.adapt_answer(answer, self.platform, needs_ranges=answer == "ranges" and self.needs_ranges)

    @property
    def has_entrance(self) -> bool:
        """Whether clients outside the clusters can reach the nodes, through a gateway or node ports."""
        return self.gateway != "none" or self.by_address

    @property
    def asks_for_access(self) -> bool:
        """Whether there is a choice of access. Without an entrance, only a preset that may admit any pod has one."""
        return self.has_entrance or self.loaded_reach in access_answers.OPEN_TO_PODS

    @property
    def has_chosen_access(self) -> bool:
        """Whether the preset gets its access from `reach`, instead of keeping that of the loaded preset."""
        return self.is_new or self.reach != self._adapt_reach(self.loaded_reach)

    @property
    def needs_ranges(self) -> bool:
        """Whether only source ranges keep strangers out. While the answers are invalid, the last result stands."""
        if self.gateway == "none":
            return False
        preset = {**self._build_document(), "access": "members"}
        if preset != self._range_need[0]:
            network, _ = validate_data(preset)
            self._range_need = (preset, self._range_need[1] if network is None else is_closed_by_ranges(network))
        return self._range_need[1]

    def drop_trial_access(self) -> None:
        """Close the network and forget this machine's ranges, because neither was chosen for real clusters."""
        if self.reach == "everyone":
            self.set(ACCESS, "members")
        if tuple(self.find_answer(RANGES_PATH) or ()) in (SANDBOX_RANGES, LOCAL_RANGES):
            self.set(RANGES_PATH, None)

    def _propose_ranges(self) -> list[str] | None:
        if self.gateway == "none" or not (self.has_chosen_access and self.contexts and self.is_on_this_machine):
            return None
        if self.reach == "everyone" or not (self.reach == "ranges" or self.needs_ranges):
            return None
        row = self.facts(self.own_indexes[0])
        return list(SANDBOX_RANGES if row and row.simulated else LOCAL_RANGES)

    def _platform_settings(self) -> dict[str, object]:
        settings = {"type": self.platform, **copy.deepcopy(self._settings.get(self.platform, {}))}
        for key, entries in settings.items():
            if isinstance(entries, list) and all(isinstance(entry, dict) for entry in entries):
                settings[key] = [self._entry(("platform", key, i), entry) for i, entry in enumerate(entries) if entry]
        if self.is_new:
            settings |= {key: self.get(("platform", key)) for key in proposals.new_settings(self)}
            self._add_proposed_settings(settings)
            settings["chain_id"] = self.get(("platform", "chain_id"))
        for key in proposals.list_unused_settings(self):
            settings.pop(key, None)
        return _without_empty(settings)

    def _add_proposed_settings(self, settings: dict[str, Any]) -> None:
        for key, proposed in platform(self.platform).proposed_settings.items():
            if isinstance(proposed, Mapping):
                entries = settings.get(key) or [self._entry(("platform", key, 0), {})]
                settings[key] = [{**entry, **merge_trees(copy.deepcopy(proposed), entry)} for entry in entries]
            else:
                settings[key] = self.get(("platform", key))

    def _entry(self, root: YamlPath, entry: dict[str, object]) -> dict[str, object]:
        """Return an entry of a platform list with its proposed name filled in and its empty sections removed."""
        return _without_empty({"name": self.get((*root, "name")), **entry})

    def _cluster(self, index: int, entry: dict[str, Any]) -> dict[str, object]:
        if "context" not in entry:  # its settings are up to its operator
            return entry
        entry["name"] = self.get(("clusters", index, "name"))
        for key in ("provider",) if self.gateway == "none" else ("provider", "domain"):
            entry[key] = self.get(("clusters", index, key))
        if self.has_address_names:
            entry["domain"] = AUTO
        if self.by_address or self.gateway == "none":
            entry.pop("domain", None)
        if self.gateway == "none":
            entry.pop("gateway_annotations", None)
        if self.gateway == "none" or self.list_existing_keys(index):
            for key in ("gateway_service", "gateway_address", "gateway_node_ports"):
                entry.pop(key, None)
        is_mapping = isinstance(
            entry.get("gateway_annotations", {}), dict
        )  # still a string while the user types the first key
        if is_mapping and self.asks_for_scheme(index) and self.get((SWITCH, "scheme", index)) == "internal":
            internal = {AWS_SCHEME: "internal", AWS_INTERNAL: "true", AWS_TARGETS: NO_CLIENT_IP_PRESERVATION}
            entry["gateway_annotations"] = {**entry.get("gateway_annotations", {}), **internal}
        entry.pop("existing_gateway", None)
        keys = self.list_existing_keys(index)
        if keys:
            answers = {key: self.get(("clusters", index, "existing_gateway", key)) for key in keys}
            answers["address"] = self.find_answer(("clusters", index, "existing_gateway", "address"))
            entry["existing_gateway"] = _without_empty(answers)
        return _without_empty(entry, keep=("existing_gateway",))

    def asks_for_scheme(self, index: int) -> bool:
        """Return whether a cluster gets a new EKS load balancer whose scheme is not already set by an annotation."""
        row = self.facts(index)
        if self.gateway == "none" or self.list_existing_keys(index) or (row and self.get(("name",)) in row.networks):
            return False
        if self.find_answer(("clusters", index, "gateway_service")) == "NodePort":
            return False
        annotations = self.find_answer(("clusters", index, "gateway_annotations")) or {}
        return self.get(("clusters", index, "provider")) == "aws" and not has_aws_scheme(annotations)

    def list_existing_keys(self, index: int) -> tuple[str, ...]:
        """Return the fields that identify a cluster's existing gateway, or an empty tuple if it does not use one."""
        if self.gateway == "gateway-api":
            return ("namespace", "name")
        if self.gateway == "none" or self.get((SWITCH, "edge", index)) == "install":
            return ()
        return ("namespace", "service", "ingress_class") if self.gateway == "haproxy" else ("namespace", "service")

    def _organization(self, index: int, entry: dict[str, Any]) -> dict[str, object]:
        for key in ("name", "cluster"):
            entry[key] = self.get(("organizations", index, key))
        entry.pop(proposals.SHOWN_NODES, None)
        if self.is_new and not self.has_partners:
            entry.pop("signing_key", None)
        roles_key = role_field(self.platform)
        for other_key in dict.fromkeys(record.roles_field for record in PLATFORMS.values()):
            if other_key != roles_key:
                entry.pop(other_key, None)
        proposed = proposals.propose_nodes(self, index)
        entry[roles_key] = {**proposed, **entry.get(roles_key, {})}
        root = ("organizations", index, roles_key)
        if all(field((*root, key)).default == value for key, value in entry[roles_key].items()):
            del entry[roles_key]  # these are the model's defaults
        return _without_empty(entry, keep=(roles_key,))

    def _dns(self, entry: dict[str, object]) -> dict[str, object]:
        mode = self.get(("dns", "mode"))
        if mode is not None:
            entry["mode"] = mode
        if "rfc2136" not in self.dns_modes():
            entry.pop("rfc2136", None)
        else:
            entry.setdefault("rfc2136", {})
        return _without_empty(entry, keep=("rfc2136",))

    def dns_modes(self) -> frozenset[str]:
        """Return the DNS modes in use, taking per-cluster overrides into account."""
        network = self.get(("dns", "mode")) or "manual"
        cluster_modes = [self.get(("clusters", i, "dns")) or network for i in range(len(self.clusters))]
        return frozenset([*cluster_modes] or [network])

    def _consortium(self, entry: dict[str, Any]) -> dict[str, object]:
        """Return the section with the chosen kind of exchange. A new network has none once its last partner is removed."""
        if self.is_new and not self.has_partners:
            return {}
        kind = self.get(EXCHANGE_CHOICE)
        answers = entry.pop("exchange", {})
        if kind in answers:
            entry["exchange"] = {
                key: answers[key] for key in answers if key == kind or (key, kind) == ("branch", "git")
            }
        return entry

    def _charts(self, entry: dict[str, Any]) -> dict[str, object]:
        chart_sources: dict[str, object] = {}
        for switch, key in _CHART_SOURCES.items():
            chosen = self.get((SWITCH, switch))
            if chosen != "default":
                chart_sources[key] = {k: v for k, v in entry.get(key, {}).items() if k in (chosen, "digests")}
        return chart_sources

    def evaluate(self) -> ValidationResult:
        """Validate the answers. The result is cached until an answer changes."""
        if self._cached_result is None:
            network, problems = validate_data(self.document())
            if network is not None and not self.is_joining:
                problems += self._check_access(network)
            problems += self._check_exchange()
            if any(p.severity == "error" for p in problems):
                network = None
            self._cached_result = ValidationResult(network, tuple(problems))
        return self._cached_result

    def _check_exchange(self) -> Iterator[PresetProblem]:
        kind = self.get(EXCHANGE_CHOICE)
        if not (self.has_partners and self.find_answer(("consortium", "id"))) or kind == "none":
            return
        path = ("consortium", "exchange", kind)
        location = self.find_answer(path)
        if location is None:
            yield error("exchange-missing", path, "needs a place that all operators can read and write")
        elif ":" not in location and not location.startswith(("/", "~")):
            yield error("exchange-missing", path, "must be a URL or an absolute path, so that it works in any folder")

    def _check_access(self, network: Network) -> Iterator[PresetProblem]:
        """Report an answer that promises a closed network, if the other answers leave it open."""
        if not self.has_chosen_access or network.access == "public":
            return
        lacks_ranges = self.gateway != "none" and not network.exposure.source_ranges
        if lacks_ranges and (self.reach == "ranges" or self.needs_ranges):
            yield error("ranges-missing", RANGES_PATH, "needs at least one range; otherwise anyone can connect")
            return
        ways = list_unchosen_ways(resolve_defaults(network)) if self.is_new else []
        if ways:
            step = ways[0].fix.step or "Use address ranges no wider than a /8."
            path = ACCESS if ways[0].fix.step else RANGES_PATH
            yield error("access-missing", path, f"{ways[0].sentence} {step} To allow this, choose Everyone.")


def _find_member_lists(node: object) -> Iterator[list[str]]:
    """Yield the lists of organizations in a ledger's settings, such as a channel's participants."""
    if isinstance(node, list):
        for entry in node:
            yield from _find_member_lists(entry)
    elif isinstance(node, dict):
        for key, value in node.items():
            if key in MEMBER_LISTS and isinstance(value, list):
                yield value
            else:
                yield from _find_member_lists(value)


def _add_node_counts(network: Network, entries: Sequence[dict[str, Any]]) -> None:
    """Write the default node counts into the organizations' entries, so that proposals do not replace them."""
    record = platform(network.platform.type)
    key = record.roles_field
    for entry, organization in zip(entries, network.organizations, strict=True):
        answers = organization.nodes(key, record.roles).model_dump(mode="json", exclude={"archive_members"})
        if key not in entry:  # an empty list would count as an answer, and add the section to the preset
            answers = {name: value for name, value in answers.items() if value != []}
        entry[key] = {**answers, **entry.get(key, {})}


def _read_switches(network: Network) -> dict[tuple[str, ...], str]:
    """Return the switch answers that correspond to a Network, except for the hostnames and the access."""
    switches: dict[tuple[str, ...], str] = {}
    for name, section in _SECTIONS.items():
        off, on = SWITCHES[name]
        switches[name,] = on if getattr(network, section) else off
    for name, key in _CHART_SOURCES.items():
        source = getattr(network.charts, key)
        if source is not None:
            switches[name,] = next(kind for kind in SWITCHES[name][1:] if getattr(source, kind) is not None)
    if network.consortium is not None:
        exchange = network.consortium.exchange
        switches["exchange",] = "none" if exchange is None else "git" if exchange.git else "folder"
    for i, cluster in enumerate(network.clusters):
        if cluster.existing_gateway is not None:
            switches["edge", str(i)] = "existing"
    return switches


def _get_or_create(node: Any, part: str | int, empty: object) -> Any:
    """Return the value at `part`, creating missing lists and mappings as needed."""
    if isinstance(node, list):
        while len(node) <= int(part):
            node.append({})
        return node[int(part)]
    return node.setdefault(part, empty)


def _without_empty(entry: dict[str, object], keep: tuple[str, ...] = ()) -> dict[str, object]:
    """Return `entry` without its empty values, except for the sections in `keep`."""
    return {k: v for k, v in entry.items() if k in keep or (v is not None and v not in ({}, [], ""))}

"""The record that describes a platform. Modules outside `platforms/` use only this record."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, NamedTuple, cast

from bevel_tui.platforms.common.log_pattern import LogPattern, read_log_patterns
from bevel_tui.platforms.common.naming import PlatformNaming, import_once
from bevel_tui.platforms.common.volumes import VolumeSize
from bevel_tui.records.fields import Model
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.network import CURRENT_DEFAULTS, Defaults, Network, Organization, PlatformSettings

if TYPE_CHECKING:
    from types import ModuleType

    from bevel_tui.platforms.common.checks import Checks
    from bevel_tui.platforms.common.module_protocols import (
        Adoption,
        Certificates,
        ChangeRules,
        Changes,
        Connection,
        Contracts,
        EarlyRule,
        EarlyStarts,
        History,
        InBevelYaml,
        LedgerChecks,
        LedgerReader,
        MemberReader,
        Members,
        Part,
        Planner,
        ReleasePlanner,
        Rules,
        Sources,
    )
    from bevel_tui.platforms.common.naming import PortMap
    from bevel_tui.platforms.common.network_yaml.bevel_yaml import BevelYaml
    from bevel_tui.platforms.common.permanent_facts import PermanentFacts
    from bevel_tui.platforms.common.quorums import LedgerNode, Service
    from bevel_tui.platforms.common.renewal.renewal_records import RenewalModule
    from bevel_tui.records.pods import PodDefaults
    from bevel_tui.records.steps import Step


def share(total: int, index: int, count: int) -> int:
    """An equal part of `total` for one of `count` organizations, but at least one. The first ones get the remainder."""
    return max(1, total // count + (1 if index < total % count else 0))


def _locate_service_names(network: Network, organization: Organization) -> str:
    """Behind a gateway, nodes use their public names."""
    return "the addresses of the nodes" if network.gateway.type == "none" else ""


class DerivedConfigMaps(NamedTuple):
    """ConfigMaps whose content follows from Secrets, so that deleted ones can be created again."""

    source: Callable[[str], str | None]
    """The name of a ConfigMap -> the name of its Secret; None for other ConfigMaps."""
    data: Callable[[Mapping[str, bytes]], Mapping[str, str]]
    """The data of the Secret -> the data of the ConfigMap. Raises ValueError for an invalid Secret."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Platform(PlatformNaming):
    """A distributed ledger. The record holds small facts; `modules` hold everything that is slow to import."""

    title: str
    sentence: str
    """Its purpose, for newcomers."""
    purpose: str = ""
    """The same in a few words, if `sentence` does not fit beside its title in a list."""
    needs: str
    """The smallest possible set of nodes, as text."""
    tried_on: str = "simulated clusters"
    """The most realistic clusters on which bevel-tui has deployed it. docs/limits.md has the trials."""
    maintenance: str = "unknown"
    """Whether its makers maintain it, and the version that Bevel's charts deploy."""
    notice: str = ""
    """A fact that every plan of this platform shows as a note."""
    list_notes: Callable[[Network], Sequence[str]] = lambda network: ()
    """Notes for the plan of a resolved network."""
    settings: type[PlatformSettings]
    new_settings: Callable[[Network], Mapping[str, object]] = lambda network: {}
    """The values that a new network gets for settings that its preset omits, such as the current version. The keys must
    not depend on the network. A running network keeps its values (`network.defaults`)."""
    kept_settings: Sequence[str] = ()
    """Rules of the ledger that only an edit changes. A running network keeps its value if the preset omits it, or is a
    shipped one."""
    proposed_settings: Mapping[str, Any] = field(default_factory=dict)
    """What the wizard writes into a new preset, although a preset that omits it means something else. For a list, it has
    the fields of each entry."""
    new_defaults: Callable[[Network], Defaults] = lambda network: CURRENT_DEFAULTS
    """The `defaults` of a new network whose preset omits them. An old version of the ledger may need the old ones."""
    roles: type[Model]
    """The model for an organization's nodes."""
    roles_field: str
    """The key of an organization for its `roles`."""
    roles_description: str
    proposed_nodes: Callable[[int, int], Mapping[str, object]]
    """(position of an organization, number of organizations) -> its nodes in the smallest network that tolerates the
    loss of one."""
    proposed_organizations: Sequence[str] = field(default=())
    """Organization names that the wizard proposes. Default: those of a supply chain."""
    main_settings: Sequence[str] = ("version", "consensus")
    """Settings that most users need to decide. The others have suitable defaults."""
    settings_not_asked: Sequence[str] = ()
    """Settings that the wizard's step Platform does not ask for. Lists whose entries have names get a table in the next steps."""
    labels: Mapping[str, str] = field(default_factory=dict)
    """The wizard's labels for settings whose names are not clear."""
    derive_role_settings: Callable[[Organization], Mapping[str, str]] = lambda organization: {}
    """The values of those role settings that follow from the organization if the preset omits them."""
    subjects: bool = False
    """Whether certificates contain the X.509 subject of their organization."""
    gateway: str = "ambassador"
    """The gateway whose routes its charts contain."""
    protocols: frozenset[str] = frozenset()
    """The values of `Endpoint.protocol` that another gateway must carry. Empty: only the charts' routes work."""
    nodes_by_address: bool = False
    """Whether nodes find each other by a fixed IPv4 address (and by node ports without a gateway) instead of DNS
    names."""
    locate_service_names: Callable[[Network, Organization], str] = _locate_service_names
    """What permanently contains the DNS names of an organization's Services, as a plural noun. Empty if nothing does."""
    vault_ca: bool = False
    """Whether the charts can give pods the CA certificate of the Vault server."""
    volumes: Mapping[str, Sequence[VolumeSize]] = field(default_factory=dict)
    """Chart -> its values with the sizes of volumes that a preset can set."""
    storage_alias: str = "storage"
    """The alias of Bevel's StorageClass chart in its charts."""
    requests: Mapping[str, Mapping[str, tuple[int, int]]] = field(default_factory=dict)
    """Chart -> part of a workload's name ("": any other) -> (millicores, bytes) that its pod requests, from the
    charts' values.yaml. Other charts request nothing."""
    list_services: Callable[[Network, Sequence[LedgerNode]], Iterable[Service]] = lambda network, nodes: ()
    """(network, its releases) -> what the ledger offers, and which nodes that needs. Read it with `network.services`."""
    pod_defaults: PodDefaults | None = None
    """Sizes and quorum, for a platform whose new networks get restricted pods, a NetworkPolicy and a disruption budget."""
    job_images: Callable[[Network], Sequence[str]] = lambda network: ()
    """Images of the Jobs that bevel-tui starts for checks, renewals and changes, besides the probe's."""
    rewritten_config_maps: tuple[str, ...] = ()
    """ConfigMaps of a release that the scripts of nodes rewrite. That is no manual change."""
    fixed_size_charts: tuple[str, ...] = ()
    """Charts whose pods and volumes do not depend on their values. A plan's footprint renders each of them once."""
    profiles_as_yaml: bool = False
    """Whether client libraries also read the documents of `connection` as YAML."""
    steady_blocks: bool = False
    """Whether the chain makes blocks without transactions."""
    shell_question: tuple[str, str] | None = None
    """JSON-RPC method and parameters that every node answers, for example commands."""
    narrows_rpc: bool = False
    """Whether the preset's ``exposure.rpc`` applies to its nodes."""
    keeps_ports: bool = False
    """Whether other nodes store a node's port permanently, so that it must never change."""
    members_in_genesis: bool = False
    """Whether the genesis contains all founding organizations, and not only the first one."""
    keeps_names: bool = False
    """Whether the ledger refuses a legal name (`subject`) that it knows with other keys."""
    listed_roles: frozenset[str] = frozenset()
    """Roles of nodes that the ledger lists by name. It refuses another node with the name and other keys."""
    genesis_objects: Callable[[Network], Sequence[str]] = lambda network: ()
    """ConfigMaps in the founder's namespace that remain of an existing ledger, in addition to ``<name>-genesis``."""
    only_in_volumes: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    """Chart -> part of a workload's name ("": any other) -> content of its volumes that no node of another organization
    has."""
    genesis_refusal: Callable[[Mapping[str, str]], str | None] | None = None
    """The data of ConfigMap ``<name>-genesis`` -> why no node can start with it, or None. Earlier versions created such
    a genesis."""
    derived_config_maps: DerivedConfigMaps | None = None
    """ConfigMaps that `deploy` can create again from keys."""
    derived_secrets: Callable[[str, Mapping[str, Mapping[str, bytes]]], Mapping[str, str] | None] | None = None
    """(name of a deleted Secret, the data of all Secrets in its namespace by name) -> its data, if it follows from
    theirs; None if not."""
    first_chart_versions: Mapping[str, tuple[int, ...]] = field(default_factory=dict)
    """Chart -> its first version with the values that a preset describes. Earlier charts have the same name."""
    change_charts: Sequence[str] = field(default=())
    """Dotted names of modules (`ReleasePlanner`) with charts for changes of a running network."""

    def _load_optional(self, part: Part) -> ModuleType | None:
        name = self.modules.get(part)
        return import_once(name) if name else None

    def rules(self) -> Rules:
        """Module `rules`."""
        return cast("Rules", import_once(self.modules["rules"]))

    def has_own_routes(self, gateway: str) -> bool:
        """Whether a gateway serves the platform with routes of bevel-tui, in place of those in its charts."""
        return gateway != self.gateway and bool(self.protocols) and self.protocols <= GATEWAYS[gateway].protocols

    def list_gateways(self) -> list[str]:
        """The gateways that can serve the platform, the recommended one first."""
        return [name for name in GATEWAYS if name == self.gateway or self.has_own_routes(name)]

    def planner(self) -> Planner:
        """Module `planner`."""
        return cast("Planner", import_once(self.modules["planner"]))

    def history(self) -> History | None:
        """Module `history`, if the platform has one."""
        return cast("History | None", self._load_optional("history"))

    def change_rules(self) -> ChangeRules | None:
        """Module `change_rules`, if the platform has one."""
        return cast("ChangeRules | None", self._load_optional("change_rules"))

    def members(self) -> Members | None:
        """Module `members`, if the platform has one. Read its lists with `network.membership`."""
        return cast("Members | None", self._load_optional("members"))

    def member_reader(self) -> MemberReader | None:
        """Module `member_reader`, if the platform has one."""
        return cast("MemberReader | None", self._load_optional("member_reader"))

    def connection(self) -> Connection | None:
        """Module `connection`, if the platform has one."""
        return cast("Connection | None", self._load_optional("connection"))

    def bevel_yaml(self) -> BevelYaml:
        """The platform's part of a network.yaml. Raises KeyError if Bevel's playbooks do not support the platform."""
        return cast("InBevelYaml", import_once(self.modules["bevel_yaml"])).BEVEL_YAML

    def checks(self) -> Checks:
        """The checks of its components and its ledger."""
        from bevel_tui.platforms.common.checks import Checks

        module = cast("LedgerChecks | None", self._load_optional("checks"))
        return Checks() if module is None else module.CHECKS

    def ledger_reader(self) -> LedgerReader | None:
        """Module `ledger_reader`, if `bevel-tui ledger` supports the platform."""
        return cast("LedgerReader | None", self._load_optional("ledger_reader"))

    def contracts(self) -> Contracts | None:
        """Module `contracts`, if `bevel-tui contract` supports the platform."""
        return cast("Contracts | None", self._load_optional("contracts"))

    def sources(self) -> Sources | None:
        """Module `sources`, if a preset of the platform can name source code."""
        return cast("Sources | None", self._load_optional("sources"))

    def certificates(self) -> Certificates | None:
        """Module `certificates`, if the platform has one."""
        return cast("Certificates | None", self._load_optional("certificates"))

    def renewal(self) -> RenewalModule | None:
        """Module `renewal`, if `bevel-tui renew` supports the platform."""
        return cast("RenewalModule | None", self._load_optional("renewal"))

    def log_patterns(self) -> Sequence[LogPattern]:
        """Patterns for log lines that name a cause. The first one that matches a log is used."""
        return read_log_patterns(self.name.replace("-", "_"))

    def adoption(self) -> Adoption | None:
        """Module `adoption`, if the platform has one."""
        return cast("Adoption | None", self._load_optional("adoption"))

    def steps(self, network: Network, past: PermanentFacts, ports: PortMap) -> list[Step]:
        """The steps of a network with that past, without the gateways' steps."""
        changes = cast("Changes | None", self._load_optional("changes"))
        return list(self.planner().steps(network)) if changes is None else changes.steps(network, past, ports)

    def find_early_rule(self, step: Step) -> EarlyRule | None:
        """The rule for a step that can start before earlier ones have ended; see `EarlyStarts`."""
        module = cast("EarlyStarts | None", self._load_optional("early_starts"))
        return None if module is None else module.find_rule(step)

    def charts(self) -> tuple[ReleasePlanner, ...]:
        """All modules that plan releases of this platform."""
        return (self.planner(), *(cast("ReleasePlanner", import_once(name)) for name in self.change_charts))

"""The record that describes a platform. It is the only interface to a platform for modules outside `platforms/`."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, cast

from bevel_tui.platforms.common.log_pattern import LogPattern, read_log_patterns
from bevel_tui.platforms.common.naming import PlatformNaming, import_once, import_optional
from bevel_tui.platforms.common.volumes import StorageFormat, VolumeSize
from bevel_tui.records.fields import Model
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.records.network import CURRENT_DEFAULTS, Defaults, Network, Organization, PlatformSettings

if TYPE_CHECKING:
    from bevel_tui.platforms.common.certificates.enrolment_records import EnrolmentModule
    from bevel_tui.platforms.common.chain_files import StoredChains
    from bevel_tui.platforms.common.checks import Checks
    from bevel_tui.platforms.common.module_protocols import (
        Certificates,
        ChangeRules,
        Changes,
        EarlyRule,
        EarlyStarts,
        HashReader,
        History,
        LedgerChecks,
        MemberReader,
        Members,
        Occasion,
        Partners,
        PeerLists,
        PeerReader,
        Planner,
        PrivateDataReader,
        ReleasePlanner,
        Rules,
        Sources,
    )
    from bevel_tui.platforms.common.naming import PortMap
    from bevel_tui.platforms.common.permanent_facts import PermanentFacts
    from bevel_tui.platforms.common.private_stores import PrivateStore
    from bevel_tui.platforms.common.quorums import LedgerNode, Service
    from bevel_tui.records.effects import Effect
    from bevel_tui.records.objects import PodSpec
    from bevel_tui.records.pods import PodDefaults
    from bevel_tui.records.steps import Endpoint, ReleaseStep, Step

ExplorerModuleName = Literal["connection", "ledger_reader", "contracts", "tool_files"]
InteropModuleName = Literal["adoption", "bevel_yaml"]


@dataclass(frozen=True, slots=True)
class VoterCounts:
    """The field of `Platform.roles` that counts the voters, and how many of them to add at a time."""

    field: str
    step: int = 1


def share(total: int, index: int, count: int) -> int:
    """Split `total` evenly among `count` organizations and return the share of the one at `index`.

    Every share is at least 1, and the first organizations get the remainder.
    """
    return max(1, total // count + (1 if index < total % count else 0))


def _locate_service_names(network: Network, organization: Organization) -> str:
    """Return a phrase for messages that says where the ledger stores an organization's Service names.

    Return "" behind a gateway, where nodes use their public names instead.
    """
    return "the addresses of the nodes" if network.gateway.type == "none" else ""


class DerivedConfigMaps(NamedTuple):
    """Describes ConfigMaps whose contents are derived from Secrets, so that they can be recreated if they are deleted."""

    source: Callable[[str], str | None]
    """Maps a ConfigMap's name to the name of its source Secret, or to None if it is not derived."""
    data: Callable[[Mapping[str, bytes]], Mapping[str, str]]
    """Maps the Secret's data to the ConfigMap's data. Raises ValueError if the Secret is invalid."""


class ExistingReleases(NamedTuple):
    """Describes how to plan an organization with ``state: existing``, whose releases bevel-tui did not install."""

    preset_values: Mapping[str, Sequence[str]] = {}
    """Chart -> dotted paths of the values that the preset controls in a running release."""
    copied_values: Sequence[str] = ()
    """The values that new nodes copy from running ones, besides the account, cluster, Vault and pull secret."""
    list_endpoints: Callable[[ReleaseStep], tuple[Endpoint, ...]] = lambda step: step.endpoints
    """Returns the endpoints of a release that uses Bevel's original chart, without bevel-tui's patches."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Platform(PlatformNaming):
    """A distributed ledger platform.

    The record holds lightweight facts, and anything that is slow to import is in `modules`.
    """

    title: str
    sentence: str
    """A sentence that explains the platform's purpose to newcomers."""
    purpose: str = ""
    """A shorter form of `sentence`, used if that does not fit next to the title in a list."""
    needs: str
    """A description of the minimum set of nodes."""
    tried_on: str = "simulated clusters"
    """The most realistic kind of cluster on which bevel-tui has deployed the platform.

    See docs/limits.md for details.
    """
    maintenance: str = "unknown"
    """Whether the platform is maintained upstream, and which version Bevel's charts deploy."""
    notice: str = ""
    """A note that is shown in every plan for this platform."""
    list_loss_notes: Callable[[Network], Sequence[str]] = lambda network: ()
    """Return the notes about losing a cluster that `list_notes` may include. The wizard's review has its own."""
    list_notes: Callable[[Network], Sequence[str]] = lambda network: ()
    """Returns the plan notes for a resolved network."""
    describe_releases: Callable[[Network, Organization], Mapping[str, str]] = lambda network, organization: {}
    """Returns what an organization's releases deliver, by release name, where users would not recognize the name."""
    identify_outcome: Callable[[str, Mapping[str, Any]], str] = lambda chart, values: ""
    """Identifies what a release with this chart and these values achieves, if another operator has to confirm each change
    of that anew. Returns "" if one confirmation lasts."""
    keep_positions: Callable[[Network, Network], Network] = lambda network, running: network
    """Keeps what the running network derived from positions, apart from the order of named entries (`list_order`)."""
    settings: type[PlatformSettings]
    new_settings: Callable[[Network], Mapping[str, object]] = lambda network: {}
    """The values that a new network gets for settings that its preset omits, such as the current version.

    The keys must not depend on the network. A running network keeps its values (see `network.defaults`).
    """
    kept_settings: Sequence[str] = ()
    """Ledger settings that change only through an explicit edit.

    A running network keeps its value if the preset omits the setting or is a shipped preset.
    """
    proposed_settings: Mapping[str, Any] = field(default_factory=dict)
    """Settings that the wizard writes into a new preset because omitting them would mean something else.

    For a list, the value contains the fields for each entry.
    """
    new_defaults: Callable[[Network], Defaults] = lambda network: CURRENT_DEFAULTS
    """The `defaults` for a new network whose preset omits that field.

    An old ledger version may require the old defaults.
    """
    roles: type[Model]
    """The model for an organization's nodes."""
    roles_field: str
    """The name of the organization field that holds its `roles`."""
    roles_description: str
    proposed_nodes: Callable[[int, int], Mapping[str, object]]
    """(organization index, number of organizations) -> its nodes in the smallest network that tolerates losing one
    node.
    """
    voter_counts: VoterCounts | None = None
    """If set, the wizard spreads the voters over three or more clusters instead of following `proposed_nodes`."""
    proposed_organizations: Sequence[str] = field(default=())
    """The organization names that the wizard proposes. By default, it uses names from a supply chain example."""
    main_settings: Sequence[str] = ()
    """The settings that most users need to choose. The others have sensible defaults."""
    settings_not_asked: Sequence[str] = ()
    """Settings that the wizard's platform step does not ask about.

    Lists with named entries get a table in a later step.
    """
    settings_without_table: Sequence[str] = ()
    """The lists among `settings_not_asked` that can only be edited in the preset."""
    labels: Mapping[str, str] = field(default_factory=dict)
    """Wizard labels for settings whose names are not self-explanatory."""
    derive_role_settings: Callable[[Organization], Mapping[str, str]] = lambda organization: {}
    """Returns the role settings that are derived from the organization if the preset omits them."""
    subjects: bool = False
    """Whether certificates contain the X.509 subject of their organization."""
    gateway: str = "ambassador"
    """The gateway for which the platform's charts contain routes."""
    protocols: frozenset[str] = frozenset()
    """The `Endpoint.protocol` values that any other gateway must support.

    If empty, only the charts' own routes work.
    """
    nodes_by_address: bool = False
    """Whether nodes connect by fixed IPv4 address instead of DNS name, using node ports if there is no gateway."""
    locate_service_names: Callable[[Network, Organization], str] = _locate_service_names
    """Returns a plural noun phrase for whatever permanently stores an organization's Service DNS names, or "" if
    nothing does.
    """
    vault_ca: bool = False
    """Whether the charts can provide the Vault server's CA certificate to pods."""
    volumes: Mapping[str, Sequence[VolumeSize]] = field(default_factory=dict)
    """Chart -> the chart values for the volume sizes that a preset can set."""
    storage_alias: str = "storage"
    """The alias under which the platform's charts include Bevel's StorageClass chart."""
    requests: Mapping[str, Mapping[str, tuple[int, int]]] = field(default_factory=dict)
    """Chart -> substring of a workload's name ("" for any other) -> the pod's requests as (millicores, bytes).

    The numbers come from the charts' values.yaml. Charts that are not listed request nothing.
    """
    list_services: Callable[[Network, Sequence[LedgerNode]], Iterable[Service]] = lambda network, nodes: ()
    """(network, its releases) -> the ledger's services and the nodes that they need.

    Access it through `network.services`.
    """
    list_private_stores: Callable[[Network, Sequence[LedgerNode]], Iterable[PrivateStore]] = lambda network, nodes: ()
    """(network, its releases) -> the data that only some nodes store. Access it through `network.services`."""
    list_lost_majorities: Callable[[PermanentFacts, Collection[str], Collection[str]], Iterable[Effect]] | None = None
    """(facts, organizations without keys, organizations that lose theirs) -> risks that outsiders gain a veto."""
    refuse_expired_partners: Callable[[PermanentFacts, float], None] = lambda facts, now: None
    """Given the facts after a deployment and the Unix time, raises BevelError if it admits expired certificates."""
    pod_defaults: PodDefaults | None = None
    """Pod sizes and quorum. If set, new networks get restricted pods, a NetworkPolicy and a disruption budget."""
    job_images: Callable[[Network], Sequence[str]] = lambda network: ()
    """The images of the Jobs that bevel-tui starts for checks, renewals and changes, other than the probe image."""
    rewritten_config_maps: tuple[str, ...] = ()
    """ConfigMaps in a release that the nodes' own scripts rewrite, which does not count as a manual change."""
    fixed_size_charts: tuple[str, ...] = ()
    """Charts whose pods and volumes do not depend on their values, so computing a plan's footprint renders each only
    once.
    """
    profiles_as_yaml: bool = False
    """Whether client libraries also accept the `connection` documents as YAML."""
    steady_blocks: bool = False
    """Whether the chain produces blocks even if there are no transactions."""
    shell_question: tuple[str, str] | None = None
    """A JSON-RPC method and parameters that every node responds to, for use in example commands."""
    can_restrict_rpc: bool = False
    """Whether the preset's ``exposure.rpc`` applies to the platform's nodes."""
    keeps_ports: bool = False
    """Whether other nodes store a node's port permanently, so that it must never change."""
    members_in_genesis: bool = False
    """Whether the genesis contains all founding organizations, and not only the first one."""
    keeps_names: bool = False
    """Whether the ledger rejects a legal name (`subject`) that is already registered with different keys."""
    listed_roles: frozenset[str] = frozenset()
    """Roles whose nodes the ledger lists by name, so that it rejects a node with the same name but different keys."""
    genesis_objects: Callable[[Network], Sequence[str]] = lambda network: ()
    """The ConfigMaps that an existing ledger leaves in the founder's namespace, in addition to ``<name>-genesis``."""
    only_in_volumes: Mapping[str, Mapping[str, str]] = field(default_factory=dict)
    """Chart -> substring of a workload's name ("" for any other) -> data in its volumes that no other organization has
    a copy of.
    """
    read_storage_format: Callable[[PodSpec, Collection[str]], StorageFormat | None] | None = None
    """(a node's pod, its release's patches) -> the format that the node expects in its volume, or None if unknown."""
    genesis_refusal: Callable[[Mapping[str, str]], str | None] | None = None
    """Given the data of the ``<name>-genesis`` ConfigMap, returns why no node can start with it, or None.

    Earlier versions of bevel-tui could create such a genesis.
    """
    derived_config_maps: DerivedConfigMaps | None = None
    """ConfigMaps that `deploy` can recreate from keys."""
    derived_secrets: Callable[[str, Mapping[str, Mapping[str, bytes]]], Mapping[str, str] | None] | None = None
    """Rebuilds the data of a deleted Secret from the other Secrets in its namespace, or returns None if that is
    impossible.

    The arguments are the deleted Secret's name and the data of all Secrets in the namespace, by name.
    """
    first_chart_versions: Mapping[str, tuple[int, ...]] = field(default_factory=dict)
    """Chart -> the first version whose values a preset can describe. Earlier versions have the same chart name."""
    existing_releases: ExistingReleases | None = None
    """How to plan adopted releases. A platform with an `adoption` module needs this."""
    renewal_module: str | None = None
    """The dotted name of the module that `common.renewal.self_signed` loads."""
    explorer_modules: Mapping[ExplorerModuleName, str] = field(default_factory=dict)
    """Dotted names of the modules that `common.explorer.module_protocols` loads."""
    interop_modules: Mapping[InteropModuleName, str] = field(default_factory=dict)
    """Dotted names of the modules that `common.interop.module_protocols` loads."""
    change_charts: Sequence[str] = field(default=())
    """Dotted names of the `ReleasePlanner` modules whose charts make changes to a running network."""

    def rules(self) -> Rules:
        """Return the platform's `rules` module."""
        return cast("Rules", import_once(self.modules["rules"]))

    def has_own_routes(self, gateway: str) -> bool:
        """Return whether this gateway uses routes generated by bevel-tui instead of those in the platform's charts."""
        return gateway != self.gateway and bool(self.protocols) and self.protocols <= GATEWAYS[gateway].protocols

    def list_gateways(self) -> list[str]:
        """Return the gateways that support the platform, starting with the recommended one."""
        return [name for name in GATEWAYS if name == self.gateway or self.has_own_routes(name)]

    def planner(self) -> Planner:
        """Return the platform's `planner` module."""
        return cast("Planner", import_once(self.modules["planner"]))

    def partners(self) -> Partners | None:
        """Return the `partners` module, if the platform has one."""
        return cast("Partners | None", import_optional(self.modules.get("partners")))

    def list_partner_effects(self, network: Network, occasion: Occasion) -> tuple[Effect, ...]:
        """Return what an occasion means for the members that use other tools."""
        module = self.partners()
        return () if module is None else tuple(module.describe_occasion(network, occasion))

    def stored_chains(self) -> StoredChains | None:
        """Return the `stored_chains` module, if bevel-tui can read the platform's blocks from a stopped node's files."""
        return cast("StoredChains | None", import_optional(self.modules.get("stored_chains")))

    def peer_lists(self) -> PeerLists | None:
        """Return the `peer_lists` module, if the platform has one."""
        return cast("PeerLists | None", import_optional(self.modules.get("peer_lists")))

    def history(self) -> History | None:
        """Return the `history` module, if the platform has one."""
        return cast("History | None", import_optional(self.modules.get("history")))

    def change_rules(self) -> ChangeRules | None:
        """Return the `change_rules` module, if the platform has one."""
        return cast("ChangeRules | None", import_optional(self.modules.get("change_rules")))

    def members(self) -> Members | None:
        """Return the `members` module, if the platform has one. Use `network.membership` to read its lists."""
        return cast("Members | None", import_optional(self.modules.get("members")))

    def member_reader(self) -> MemberReader | None:
        """Return the `member_reader` module, if the platform has one."""
        return cast("MemberReader | None", import_optional(self.modules.get("member_reader")))

    def peer_reader(self) -> PeerReader | None:
        """Return the module that reads the keys of the nodes' peers, or None if the platform has none."""
        return cast("PeerReader | None", import_optional(self.modules.get("peer_reader")))

    def hash_reader(self) -> HashReader | None:
        """Return the module that reads block hashes from nodes, or None if the platform has none."""
        return cast("HashReader | None", import_optional(self.modules.get("hash_reader")))

    def private_data_reader(self) -> PrivateDataReader | None:
        """Return the module that asks nodes for their missing private data, or None if the platform has none."""
        return cast("PrivateDataReader | None", import_optional(self.modules.get("private_data_reader")))

    def checks(self) -> Checks:
        """Return the checks for the platform's components and ledger."""
        from bevel_tui.platforms.common.checks import Checks

        module = cast("LedgerChecks | None", import_optional(self.modules.get("checks")))
        return Checks() if module is None else module.CHECKS

    def sources(self) -> Sources | None:
        """Return the `sources` module, if the platform's presets can refer to source code."""
        return cast("Sources | None", import_optional(self.modules.get("sources")))

    def certificates(self) -> Certificates | None:
        """Return the `certificates` module, if the platform has one."""
        return cast("Certificates | None", import_optional(self.modules.get("certificates")))

    def enrolment(self) -> EnrolmentModule | None:
        """Return the `enrolment` module, if the platform's organizations have CAs that issue their certificates."""
        return cast("EnrolmentModule | None", import_optional(self.modules.get("enrolment")))

    def log_patterns(self) -> Sequence[LogPattern]:
        """Return the patterns for log lines that reveal the cause of a failure. The first one that matches is used."""
        return read_log_patterns(self.name.replace("-", "_"))

    def steps(self, network: Network, recorded_state: PermanentFacts, ports: PortMap) -> list[Step]:
        """Return the steps for a network, given its recorded state. The gateways' steps are not included."""
        changes = cast("Changes | None", import_optional(self.modules.get("changes")))
        return list(self.planner().steps(network)) if changes is None else changes.steps(network, recorded_state, ports)

    def find_early_rule(self, step: Step) -> EarlyRule | None:
        """Return the rule that lets a step start before earlier steps have finished, if there is one.

        See `EarlyStarts`.
        """
        module = cast("EarlyStarts | None", import_optional(self.modules.get("early_starts")))
        return None if module is None else module.find_rule(step)

    def charts(self) -> tuple[ReleasePlanner, ...]:
        """Return all modules that plan releases for this platform."""
        return (self.planner(), *(cast("ReleasePlanner", import_once(name)) for name in self.change_charts))

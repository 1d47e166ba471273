"""What the change rules need to know about a platform: its history, its members, and what must never change."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal, Protocol, cast

from bevel_tui.platforms.common.history_hooks import HistoryHooks
from bevel_tui.platforms.common.naming import PlatformNaming, import_optional
from bevel_tui.records.network import Network, Organization

if TYPE_CHECKING:
    from bevel_tui.platforms.common.access.contract_access import ContractAccess
    from bevel_tui.platforms.common.certificates.enrolment_records import EnrolmentModule
    from bevel_tui.platforms.common.membership import Departure, Membership
    from bevel_tui.platforms.common.naming import NamedRelease
    from bevel_tui.platforms.common.node_questions import QuestionSession
    from bevel_tui.platforms.common.peer_lists import ConnectedPeer, PeerListDrift
    from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
    from bevel_tui.platforms.common.quorums import LedgerNode, Service
    from bevel_tui.records.effects import Effect
    from bevel_tui.records.steps import ReleaseStep, Step

#: what happens to a network that has partners; ``renew`` means that CA certificates were renewed
Occasion = Literal["create", "stop", "purge", "restore", "renew", "export"]


@dataclass(frozen=True, slots=True)
class LedgerValue:
    """A chart value, given by its dotted path. `reason` says what the ledger keeps, and may contain ``{organizations}``."""

    path: str
    reason: str


def _locate_service_names(network: Network, organization: Organization) -> str:
    """Return a phrase for messages that says where the ledger stores an organization's Service names.

    Return "" behind a gateway, where nodes use their public names instead.
    """
    return "the addresses of the nodes" if network.gateway.type == "none" else ""


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class ChangeMembers(PlatformNaming):
    """The members of `Platform` that the rules for changing a running network read."""

    keeps_ports: bool = False
    """Whether other nodes store a node's port permanently, so that it must never change."""
    ledger_values: tuple[LedgerValue, ...] = ()
    """The chart values that the ledger stores when a node joins, so that upgrading the node's release cannot change them."""
    members_in_genesis: bool = False
    """Whether the genesis contains all founding organizations, and not only the first one."""
    keeps_names: bool = False
    """Whether the ledger rejects a legal name (`subject`) that is already registered with different keys."""
    listed_roles: frozenset[str] = frozenset()
    """Roles whose nodes the ledger lists by name, so that it rejects a node with the same name but different keys."""
    locate_service_names: Callable[[Network, Organization], str] = _locate_service_names
    """Returns a plural noun phrase for whatever permanently stores an organization's Service DNS names, or "" if
    nothing does.
    """
    rewritten_config_maps: tuple[str, ...] = ()
    """ConfigMaps in a release that the nodes' own scripts rewrite, which does not count as a manual change."""
    list_services: Callable[[Network, Sequence[LedgerNode]], Iterable[Service]] = lambda network, nodes: ()
    """(network, its releases) -> the ledger's services and the nodes that they need.

    Access it through `network.ledger.services`.
    """
    list_departure_risks: Callable[[PermanentFacts, Departure], Iterable[Effect]] | None = None
    """Returns the risks for the channels that still list an organization after its keys are gone."""
    map_channel_nodes: Callable[[PermanentFacts], Mapping[str, Collection[tuple[str, str]]]] | None = None
    """Returns the (organization, release) pairs that store each channel. None for a ledger without channels."""
    refuse_expired_partners: Callable[[PermanentFacts, float], None] = lambda facts, now: None
    """Given the facts after a deployment and the Unix time, raises BevelError if it admits expired certificates."""

    def history(self) -> History | None:
        """Return the `history` module, if the platform has one."""
        return cast("History | None", import_optional(self.modules.get("history")))

    def history_hooks(self) -> HistoryHooks:
        """Return the hooks of the `history` module, or the defaults if the platform has none."""
        history = self.history()
        return HistoryHooks() if history is None else history.HOOKS

    def change_rules(self) -> ChangeRules | None:
        """Return the `change_rules` module, if the platform has one."""
        return cast("ChangeRules | None", import_optional(self.modules.get("change_rules")))

    def members(self) -> Members | None:
        """Return the `members` module, if the platform has one. Use `network.changes.membership` to read its lists."""
        return cast("Members | None", import_optional(self.modules.get("members")))

    def member_reader(self) -> MemberReader | None:
        """Return the `member_reader` module, if the platform has one."""
        return cast("MemberReader | None", import_optional(self.modules.get("member_reader")))

    def peer_reader(self) -> PeerReader | None:
        """Return the module that reads the keys of the nodes' peers, or None if the platform has none."""
        return cast("PeerReader | None", import_optional(self.modules.get("peer_reader")))

    def orderer_trial(self) -> OrdererTrial | None:
        """Return the module that tests which orderers a peer uses, or None if the platform has none."""
        return cast("OrdererTrial | None", import_optional(self.modules.get("orderer_trial")))

    def visible_steps(self) -> VisibleSteps | None:
        """Return the `visible_steps` module, or None if only bundles can report other operators' steps."""
        return cast("VisibleSteps | None", import_optional(self.modules.get("visible_steps")))

    def peer_lists(self) -> PeerLists | None:
        """Return the `peer_lists` module, if the platform has one."""
        return cast("PeerLists | None", import_optional(self.modules.get("peer_lists")))

    def partners(self) -> Partners | None:
        """Return the `partners` module, if the platform has one."""
        return cast("Partners | None", import_optional(self.modules.get("partners")))

    def list_partner_effects(self, network: Network, occasion: Occasion) -> tuple[Effect, ...]:
        """Return what an occasion means for the members that use other tools."""
        module = self.partners()
        return () if module is None else tuple(module.describe_occasion(network, occasion))

    def enrolment(self) -> EnrolmentModule | None:
        """Return the `enrolment` module, if the platform's organizations have CAs that issue their certificates."""
        return cast("EnrolmentModule | None", import_optional(self.modules.get("enrolment")))


class History(Protocol):
    """The `history` module, which tracks facts about a running ledger beyond its ports and organizations.

    All methods are pure.
    """

    HOOKS: HistoryHooks

    def after(self, recorded_state: PermanentFacts, network: Network) -> object:
        """Return the ledger's history after `network` has been applied. The result becomes `PermanentFacts.ledger`."""
        ...

    def settle(self, recorded_state: PermanentFacts, releases: Mapping[str, Installed]) -> object:
        """Update the history to reflect how far the last deployment actually got.

        `releases` holds the observed state of the releases in the plan for `recorded_state`, keyed by step ID.
        """
        ...

    def grew(self, recorded_state: PermanentFacts) -> bool:
        """Return whether the ledger has changed so that other operators need its history as well as the preset."""
        ...

    def to_data(self, ledger: Any) -> dict[str, str]:
        """Serialize the history as ConfigMap entries."""
        ...

    def of_data(self, data: Mapping[str, str], founding: Network) -> object:
        """Deserialize the history from ConfigMap entries.

        Raises ValueError, KeyError or TypeError if the data is invalid.
        """
        ...


class ChangeRules(Protocol):
    """The `change_rules` module, which detects changes that a running ledger does not support. All methods are pure."""

    def list_effects(self, recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
        """Yield the effects on the ledger of changing from `recorded_state` to `wanted`."""
        ...

    def bound(self, recorded_state: PermanentFacts, organization: str) -> str | None:
        """Return the reason why an organization cannot be moved, or None if it can.

        This does not apply to the first organization, which can never move.
        """
        ...


class Members(Protocol):
    """The `members` module, which describes the member lists that the ledger stores itself. All methods are pure."""

    def list_memberships(self, recorded_state: PermanentFacts, wanted: Network) -> Iterator[Membership]:
        """Yield each member list that the ledger has during the change from `recorded_state` to `wanted`.

        The lists are derived from the records, not read from the ledger.
        """
        ...

    @property
    def ROLES(self) -> Collection[str]:  # noqa: N802
        """The roles of the nodes that can appear in the lists that a `MemberReader` reads."""

    def find_key(
        self,
        organization: Organization,
        release: NamedRelease,
        namespace: str,
        secrets: Mapping[str, Mapping[str, bytes]],
    ) -> str | None:
        """Return the key under which the ledger would list a node, or None if the Secrets do not reveal it.

        `secrets` maps the name of each Secret in the node's namespace to its data. Raises LookupError, TypeError or
        ValueError if the node's Secret is missing or corrupt.
        """
        ...


class MemberReader(Protocol):
    """The `member_reader` module, for ledgers whose administrators can change the members without a deployment."""

    async def read_members(self, network: Network, access: ContractAccess) -> Mapping[str, Mapping[str, str]]:
        """Query the ledger for `LedgerLists.members`, without starting a pod or writing anything.

        Raises LedgerUnreadable or BevelError on failure.
        """
        ...


class VisibleSteps(Protocol):
    """The `visible_steps` module. It is separate from `Checks.find_question`, so that planning loads no network code."""

    def is_visible(self, network: Network, step: Step) -> bool:
        """Return whether the ledger shows that another operator's step is done, so that no bundle has to report it."""
        ...

    def list_awaited_ids(self, network: Network, steps: Sequence[Step]) -> Sequence[str]:
        """Return the steps of others without which our nodes fail their checks, although no release needs them."""
        ...


class OrdererTrial(Protocol):
    """The `orderer_trial` module, for ledgers whose peers forward their clients' transactions to orderers."""

    async def uses_only_consenters(self, session: QuestionSession) -> bool:
        """Return whether the peer was seen to reach only orderers that still serve its channels."""
        ...


class PeerReader(Protocol):
    """The `peer_reader` module, for ledgers whose nodes identify their peers by the keys that they vote with."""

    async def read_peer_keys(self, network: Network, access: ContractAccess) -> Collection[str] | None:
        """Return the keys that this operator's nodes have or are connected to, or None if no node reports them."""
        ...

    async def read_connected_peers(
        self, network: Network, access: ContractAccess
    ) -> Mapping[str, Collection[ConnectedPeer]]:
        """Return the peers of this operator's nodes by ``organization/release``, omitting nodes that do not respond."""
        ...


class Partners(Protocol):
    """The `partners` module, for members that run their nodes with other tools. All methods are pure."""

    def describe_occasion(self, network: Network, occasion: Occasion) -> Iterator[Effect]:
        """Yield what an occasion means for the partners. Any effect of an export refuses it."""
        ...

    def is_ledger_compared(self, recorded_state: PermanentFacts) -> bool:
        """Return whether every deployment reads the ledger's member lists, even if the preset is unchanged."""
        ...


class PeerLists(Protocol):
    """The `peer_lists` module, for platforms whose Jobs keep a list of peers in a ConfigMap. It is pure."""

    def compare_peer_list(
        self, step: ReleaseStep, read_config_map: Callable[[str], Mapping[str, str]]
    ) -> PeerListDrift:
        """Compare the list that a release maintains with the preset. The callback reads from the release's namespace."""
        ...

    def is_admission(self, step: ReleaseStep) -> bool:
        """Return whether a release adds all of the network's nodes to its organization's list."""
        ...

    def list_admitted_keys(
        self, network: Network, read_config_map: Callable[[str], Mapping[str, str]]
    ) -> Mapping[str, str]:
        """Return the hostname of each key that an organization's list keeps, or gets from the external nodes."""
        ...

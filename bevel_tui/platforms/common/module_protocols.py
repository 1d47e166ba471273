"""The protocols that a platform's modules implement. The platform's record refers to each module by name."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from typing import TYPE_CHECKING, Any, Literal, Protocol

if TYPE_CHECKING:
    from bevel_tui.charts.pod_behaviour import ChartBehaviour
    from bevel_tui.platforms.common.access.contract_access import ContractAccess
    from bevel_tui.platforms.common.certificates.advice import RenewalAdvice
    from bevel_tui.platforms.common.checks import Checks
    from bevel_tui.platforms.common.image_build import ImageBuild
    from bevel_tui.platforms.common.membership import Membership
    from bevel_tui.platforms.common.naming import NamedRelease, PortMap
    from bevel_tui.platforms.common.node_identity import NodeIdentity
    from bevel_tui.platforms.common.node_questions import QuestionSession
    from bevel_tui.platforms.common.peer_lists import PeerListDrift
    from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
    from bevel_tui.platforms.common.private_stores import PrivateBlock
    from bevel_tui.platforms.common.quorums import LedgerNode
    from bevel_tui.reachability.protocols.streams import Target
    from bevel_tui.records.effects import Effect
    from bevel_tui.records.network import Network, Organization
    from bevel_tui.records.objects import Object
    from bevel_tui.records.preset_problem import PresetProblem
    from bevel_tui.records.steps import ReleaseStep, Step, StepNeed

#: what happens to a network that has partners; ``renew`` means that CA certificates were renewed
Occasion = Literal["create", "stop", "purge", "restore", "renew", "export"]

#: (an earlier release that the step depends on, the condition that an intermediate step waited for) -> the condition
#: that this step waits for, or None to wait until the release has finished
EarlyRule = Callable[["ReleaseStep", "StepNeed | None"], "StepNeed | None"]


class Rules(Protocol):
    """The `rules` module, with validation rules for presets that already conform to the model."""

    RULES: Sequence[Callable[[Network], Iterator[PresetProblem]]]


class History(Protocol):
    """The `history` module, which tracks facts about a running ledger beyond its ports and organizations.

    All methods are pure. A platform whose deployments restore the preset's values on the ledger also has
    ``can_compare_settings(recorded_state)`` and ``has_outside_changes(recorded_state, network)``. One whose steps only
    wait for unfinished changes has ``reopen_updates(recorded_state)``, which returns a history with all those waits.
    """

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

    #: the node roles that can appear in a list; only platforms with a `MemberReader` need this and `find_key`
    ROLES: Collection[str]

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


class PeerReader(Protocol):
    """The `peer_reader` module, for ledgers whose nodes identify their peers by the keys that they vote with."""

    async def read_peer_keys(self, network: Network, access: ContractAccess) -> Collection[str] | None:
        """Return the keys that this operator's nodes have or are connected to, or None if no node reports them."""
        ...


class PrivateDataReader(Protocol):
    """The `private_data_reader` module, for nodes that fetch missing private data from each other."""

    #: the port to forward
    PORT: int
    IDENTITY: NodeIdentity
    #: the name of the ConfigMap with a node's variables, with ``{release}`` in it
    SETTINGS_MAP: str
    #: the variables with which a node catches up without waiting for private data
    CATCH_UP_VARIABLES: Mapping[str, str]
    #: the ones among them that set that wait, and the number of blocks whose data a node fetches at once
    WAIT_VARIABLE: str
    BATCH_VARIABLE: str
    #: the contracts whose private data is the ledger's own bookkeeping
    SYSTEM_CONTRACTS: frozenset[str]

    async def read_blocks(
        self,
        network: Network,
        node: LedgerNode,
        secret: Mapping[str, bytes],
        target: Target,
        blocks: Sequence[tuple[str, int]],
    ) -> list[PrivateBlock]:
        """Return those of the (channel, number) pairs that the node delivers. Raises the errors of `HashReader`."""
        ...


class HashReader(Protocol):
    """The `hash_reader` module, which reads block hashes from a node's forwarded port, to detect forks.

    Its coroutines raise NotAskedError, ProbeError or OSError, or ValueError for an unusable response.
    """

    #: the port to forward, by role
    PORTS: Mapping[str, int]

    def count_unconfirmed(self, network: Network) -> int:
        """Return how many of the newest blocks are not final yet."""
        ...

    async def read_height(self, session: QuestionSession) -> int | None:
        """Return the number of a node's latest block. This is only called on platforms without metrics."""
        ...

    async def read_hashes(
        self, session: QuestionSession, blocks: Sequence[tuple[str, int]]
    ) -> dict[tuple[str, int], str]:
        """Return the hashes in hex by (channel, number), omitting the blocks that the node doesn't return."""
        ...


class NodeKeys(Protocol):
    """The `keys` module, which generates the keys that must exist before a node's chart is installed."""

    #: the value of `KeysStep.keys`
    KIND: str
    #: the data keys of the Secret
    NAMES: Sequence[str]
    #: a command that users can run to create the same files
    TOOL: str

    def make(self, password: str) -> dict[str, str]:
        """Generate new values for `NAMES`. `password` protects the account's key."""
        ...


class LedgerChecks(Protocol):
    """The `checks` module, which checks the components and the ledger.

    Without it, components only have to accept connections.
    """

    CHECKS: Checks


class Sources(Protocol):
    """The `sources` module, which handles the user's local source folders that a deployment builds into images."""

    def read_versions(self, network: Network) -> Network:
        """Return the network with versions derived from the contents of the source folders.

        Raises BevelError on failure.
        """
        ...

    def forget_versions(self, network: Network) -> Network:
        """Return the network without the versions that `read_versions` adds."""
        ...

    def list_builds(self, network: Network) -> Sequence[ImageBuild]:
        """Return the images to build for this operator's pods, tagged with the versions in `network`."""
        ...


class Certificates(Protocol):
    """The `certificates` module, which explains how to replace expiring certificates. All methods are pure."""

    #: Secret entries that contain unused certificates
    UNUSED: Collection[str]
    #: Secret entries that contain certificates that cannot be renewed -> what happens when they expire
    NOT_RENEWED: Mapping[str, str]

    def advise_renewal(self, secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
        """Explain how to replace the certificate stored under `key` in `secret`.

        `authority` is true for a CA certificate, and `vault` is true if the network also stores its keys in Vault.
        """
        ...


class ReleasePlanner(Protocol):
    """The interface shared by all modules that plan releases. All methods are pure."""

    #: the behaviour of every chart that the module installs, by chart name
    behaviours: Mapping[str, ChartBehaviour]

    def manifests(self, step: ReleaseStep) -> tuple[Object, ...]:
        """Return the simplified manifests for `step`. Raises KeyError if its chart belongs to another platform."""
        ...


class Planner(ReleasePlanner, Protocol):
    """The `planner` module, which plans a new network. It is pure, so equal networks produce equal steps."""

    def steps(self, network: Network, ports: Mapping[tuple[str, str, str], int] | None = None) -> tuple[Step, ...]:
        """Return the steps for namespaces, Secrets, releases and handoffs.

        `ports` maps (cluster, namespace, release) to a p2p port.
        """
        ...


class Changes(Protocol):
    """The `changes` module, which plans changes to a running network.

    Without it, the network is planned as if it were new.
    """

    def steps(self, network: Network, recorded_state: PermanentFacts, ports: PortMap) -> list[Step]:
        """Return all steps except those for the gateways. `ports` maps (cluster, namespace, release) to a p2p port."""
        ...


class EarlyStarts(Protocol):
    """The `early_starts` module, which defines when a step can start before an earlier step has finished.

    Without it, every step waits for the earlier steps to finish.
    """

    def find_rule(self, step: Step) -> EarlyRule | None:
        """Return the rule that determines what `step` waits for, or None if it waits for all earlier steps to finish."""
        ...

"""The protocols that a platform's modules implement. The platform's record refers to each module by name."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Callable, Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Protocol

from bevel_tui.records.steps import ObjectRef

if TYPE_CHECKING:
    from bevel_tui.charts.pod_behaviour import ChartBehaviour
    from bevel_tui.platforms.common.access.contract_access import ContractAccess
    from bevel_tui.platforms.common.access.ledger_access import LedgerAccess
    from bevel_tui.platforms.common.certificates.advice import RenewalAdvice
    from bevel_tui.platforms.common.checks import Checks
    from bevel_tui.platforms.common.image_build import ImageBuild
    from bevel_tui.platforms.common.interop.adoption_records import AdoptedNamespace, Description
    from bevel_tui.platforms.common.interop.network_yaml import BevelYaml
    from bevel_tui.platforms.common.membership import Membership
    from bevel_tui.platforms.common.naming import NamedRelease, PortMap
    from bevel_tui.platforms.common.node_identity import NodeIdentity
    from bevel_tui.platforms.common.node_questions import QuestionSession
    from bevel_tui.platforms.common.peer_lists import PeerListDrift
    from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
    from bevel_tui.platforms.common.private_stores import PrivateBlock
    from bevel_tui.platforms.common.quorums import LedgerNode
    from bevel_tui.platforms.common.renewal.self_signed import SelfSignedSecret
    from bevel_tui.reachability.protocols.streams import Target
    from bevel_tui.records.contracts import ClientIdentity, Contract, ContractCall, ContractResult, ContractSource
    from bevel_tui.records.effects import Effect
    from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
    from bevel_tui.records.network import Network, Organization
    from bevel_tui.records.objects import Object
    from bevel_tui.records.preset_problem import PresetProblem
    from bevel_tui.records.steps import Endpoint, ReleaseStep, Step, StepNeed

#: names of a platform's modules, some of which are optional
Part = Literal[
    "names",
    "rules",
    "planner",
    "changes",
    "change_rules",
    "members",
    "member_reader",
    "peer_reader",
    "hash_reader",
    "private_data_reader",
    "peer_lists",
    "history",
    "early_starts",
    "keys",
    "connection",
    "bevel_yaml",
    "checks",
    "certificates",
    "enrolment",
    "adoption",
    "ledger_reader",
    "stored_chains",
    "contracts",
    "sources",
    "partners",
    "tool_files",
]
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


class ToolFiles(Protocol):
    """The `tool_files` module, which provides files for the ledger's own tools, by path. It raises BevelError."""

    async def read_identity_files(
        self, network: Network, access: ContractAccess, identity: ClientIdentity
    ) -> Mapping[str, str]:
        """Return the files with which the tools act as `identity`. A private key's file name ends with ``.key``."""
        ...

    def list_partner_folders(self, network: Network) -> Collection[str]:
        """Return the folders to write for partners."""
        ...

    async def read_partner_files(self, network: Network, access: ContractAccess, folder: str) -> Mapping[str, str]:
        """Return the public files in one of these folders."""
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


#: the cluster, object and data key that identify a public value
PublicText = tuple[str, ObjectRef, str]


class Connection(Protocol):
    """The `connection` module, which provides the data that applications need besides the endpoints.

    All methods are pure.
    """

    def wanted(self, network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
        """Return the public values that must be read from the clusters to build the documents."""
        ...

    def documents(
        self, network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]
    ) -> dict[str, object]:
        """Return the documents by file name.

        Strings are written as they are, and other data is written to ``<name>.json``.
        """
        ...


class InBevelYaml(Protocol):
    """The `bevel_yaml` module, which handles the platform's part of a network.yaml for Bevel's playbooks."""

    BEVEL_YAML: BevelYaml


class LedgerChecks(Protocol):
    """The `checks` module, which checks the components and the ledger.

    Without it, components only have to accept connections.
    """

    CHECKS: Checks


class LedgerReader(Protocol):
    """The `ledger_reader` module, which provides read-only access to the blocks and transactions of a running ledger."""

    def follow(
        self, network: Network, access: LedgerAccess, query: LedgerQuery
    ) -> AsyncGenerator[NodeHeight | LedgerBlock]:
        """Yield each node's height, initially and whenever it changes, and each channel's blocks once, in order.

        A node that cannot be read is reported as a `NodeHeight` with a `problem`, and is retried. Raises
        LedgerUnreadable if nothing can be read until the user takes action.
        """
        ...

    async def read(
        self, network: Network, access: LedgerAccess, name: str, channel: str
    ) -> LedgerBlock | LedgerTransaction | None:
        """Look up a block by number or hash, or a transaction by hash or ID. Return None if neither exists.

        `channel` is empty if the user did not specify one. Raises LedgerUnreadable if no node responds.
        """
        ...


class Contracts(Protocol):
    """The `contracts` module, which deploys and calls the user's contracts.

    Every function raises BevelError on failure.
    """

    #: the request fields that the platform uses, apart from names, `arguments` and `organization`
    OPTIONS: Collection[str]
    #: the shell command that runs the client in the folder written by `bevel-tui connect`
    RUN_CLIENT: str

    def add_to_preset(self, network: Network, source: ContractSource, preset_folder: Path | None) -> Network | None:
        """Return the network with this contract added, or None if the platform's presets do not describe contracts.

        Paths in the result are relative to `preset_folder`, or absolute if it is None.
        """
        ...

    async def deploy(self, network: Network, access: ContractAccess, source: ContractSource) -> ContractResult:
        """Deploy a contract.

        A contract that is part of the preset has just been deployed with the network, so only its result is reported.
        """
        ...

    async def invoke(self, network: Network, access: ContractAccess, call: ContractCall) -> ContractResult:
        """Send a transaction and wait until it is committed. A call without a contract is a test transaction."""
        ...

    async def query(self, network: Network, access: ContractAccess, call: ContractCall) -> ContractResult:
        """Call a contract function without sending a transaction."""
        ...

    async def list_contracts(self, network: Network, access: ContractAccess) -> Sequence[Contract]:
        """Return the contracts that this operator can call, without starting a pod."""
        ...

    async def read_client_files(
        self, network: Network, access: ContractAccess, identity: ClientIdentity | None
    ) -> Mapping[str, str]:
        """Return the files, by path, that a client needs in addition to those from `Connection`.

        A private key is included only if `identity` is given, in a file whose name ends with ``.key``.
        """
        ...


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

    def self_signed(self, network: Network, organization: Organization, secret: str) -> SelfSignedSecret | None:
        """Describe the entries of an organization's Secret that hold a self-signed certificate and its key.

        Return None if the Secret has no certificate that is renewed by self-signing.
        """
        ...

    def advise_renewal(self, secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
        """Explain how to replace the certificate stored under `key` in `secret`.

        `authority` is true for a CA certificate, and `vault` is true if the network also stores its keys in Vault.
        """
        ...


class Adoption(Protocol):
    """The `adoption` module, which describes a network deployed without bevel-tui, based on its releases.

    All methods are pure.
    """

    def shared(self, place: AdoptedNamespace) -> frozenset[str]:
        """Return values, such as a genesis or a CA certificate, that identify the network to which a namespace belongs.

        They must be the same in all namespaces of one network, and differ between networks.
        """
        ...

    def describe(self, places: Sequence[AdoptedNamespace]) -> Description:
        """Derive the preset's settings for the ledger and its organizations.

        If there are several `places`, they have a `shared` value in common. Raises ValueError with a user-facing
        message if a preset cannot describe the network.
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

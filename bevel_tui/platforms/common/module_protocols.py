"""Protocols for the modules of a platform, by their names in the platform's record."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Callable, Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Protocol

from bevel_tui.records.steps import ObjectRef

if TYPE_CHECKING:
    from bevel_tui.platforms.common.access.contract_access import ContractAccess
    from bevel_tui.platforms.common.access.ledger_access import LedgerAccess
    from bevel_tui.platforms.common.adoption_records import AdoptedNamespace, Description
    from bevel_tui.platforms.common.checks import Checks
    from bevel_tui.platforms.common.image_build import ImageBuild
    from bevel_tui.platforms.common.membership import Membership
    from bevel_tui.platforms.common.naming import NamedRelease, PortMap
    from bevel_tui.platforms.common.network_yaml.bevel_yaml import BevelYaml
    from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
    from bevel_tui.platforms.common.renewal.certificates import RenewalAdvice, SelfSignedSecret
    from bevel_tui.records.contracts import ClientIdentity, Contract, ContractCall, ContractResult, ContractSource
    from bevel_tui.records.effects import Effect
    from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
    from bevel_tui.records.network import Network, Organization
    from bevel_tui.records.objects import Object
    from bevel_tui.records.pod_behaviour import ChartBehaviour
    from bevel_tui.records.preset_problem import PresetProblem
    from bevel_tui.records.steps import Endpoint, ReleaseStep, Step, StepNeed

#: names of the modules; some are optional
Part = Literal[
    "names",
    "rules",
    "planner",
    "changes",
    "change_rules",
    "members",
    "member_reader",
    "history",
    "early_starts",
    "keys",
    "connection",
    "bevel_yaml",
    "checks",
    "certificates",
    "renewal",
    "adoption",
    "ledger_reader",
    "contracts",
    "sources",
]

#: (an earlier release of a step, the condition for which a step between the two waited) -> the condition for which the step
#: waits, or None: the release's end
EarlyRule = Callable[["ReleaseStep", "StepNeed | None"], "StepNeed | None"]


class Rules(Protocol):
    """Module `rules`: rules for presets that already conform to the model."""

    RULES: Sequence[Callable[[Network], Iterator[PresetProblem]]]


class History(Protocol):
    """Module `history`: facts about a running ledger in addition to its ports and organizations. Pure."""

    def after(self, past: PermanentFacts, network: Network) -> object:
        """The ledger's history after `network` has been applied. It becomes `PermanentFacts.ledger`."""
        ...

    def settle(self, past: PermanentFacts, releases: Mapping[str, Installed]) -> object:
        """The history with what has really happened. `releases` are those that the plan of `past` has, by step id."""
        ...

    def grew(self, past: PermanentFacts) -> bool:
        """Whether a member needs the recorded past, because the preset alone is not sufficient."""
        ...

    def to_data(self, ledger: Any) -> dict[str, str]:
        """Convert the history to entries of a ConfigMap."""
        ...

    def of_data(self, data: Mapping[str, str], founding: Network) -> object:
        """Read the history from these entries. Raises ValueError, KeyError or TypeError for invalid data."""
        ...


class ChangeRules(Protocol):
    """Module `change_rules`: changes that a running ledger does not support. Pure."""

    def list_effects(self, past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
        """What a change from `past` to `wanted` does to the ledger."""
        ...

    def bound(self, past: PermanentFacts, organization: str) -> str | None:
        """The reason why an organization outside the genesis cannot move to another place. None: it can."""
        ...


class Members(Protocol):
    """Module `members`: the lists of members that the ledger keeps itself. Pure."""

    def list_memberships(self, past: PermanentFacts, wanted: Network) -> Iterator[Membership]:
        """Each list that the ledger has on its way from `past` to `wanted`, according to the records."""
        ...

    #: the roles of the nodes that a list can have. Only a platform with a `MemberReader` needs this and `find_key`
    ROLES: Collection[str]

    def find_key(
        self,
        organization: Organization,
        release: NamedRelease,
        namespace: str,
        secrets: Mapping[str, Mapping[str, bytes]],
    ) -> str | None:
        """The key under which the ledger would list a node. `secrets` are the data of those in its namespace, by name.

        None if they do not tell. Raises LookupError, TypeError or ValueError if the node's Secret is missing or damaged.
        """
        ...


class MemberReader(Protocol):
    """Module `member_reader`, for a ledger whose administrators change its members without a deployment."""

    async def read_members(self, network: Network, access: ContractAccess) -> Mapping[str, Mapping[str, str]]:
        """The value of `LedgerLists.members`. It starts no pod and writes nothing. Raises LedgerUnreadable and BevelError."""
        ...


class NodeKeys(Protocol):
    """Module `keys`: keys that must exist before the installation of a node's chart."""

    #: the value of `KeysStep.keys`
    KIND: str
    #: the data keys of the Secret
    NAMES: Sequence[str]
    #: a command with which users can create the same files
    TOOL: str

    def make(self, password: str) -> dict[str, str]:
        """Create new values for `NAMES`. `password` protects the account's key."""
        ...


#: cluster, object and data key of a public text
PublicText = tuple[str, ObjectRef, str]


class Connection(Protocol):
    """Module `connection`: data that applications need in addition to the endpoints. Pure."""

    def wanted(self, network: Network, endpoints: Sequence[Endpoint]) -> tuple[PublicText, ...]:
        """The public texts that the documents need."""
        ...

    def documents(
        self, network: Network, endpoints: Sequence[Endpoint], texts: Mapping[PublicText, str]
    ) -> dict[str, object]:
        """The documents by file name: a text without changes, or data for a file ``<name>.json``."""
        ...


class InBevelYaml(Protocol):
    """Module `bevel_yaml`: the platform's part of a network.yaml for Bevel's playbooks."""

    BEVEL_YAML: BevelYaml


class LedgerChecks(Protocol):
    """Module `checks`: the checks of components and ledger. Without it, components only have to accept connections."""

    CHECKS: Checks


class LedgerReader(Protocol):
    """Module `ledger_reader`: reads blocks and transactions of a running ledger, and changes nothing."""

    def follow(
        self, network: Network, access: LedgerAccess, query: LedgerQuery
    ) -> AsyncGenerator[NodeHeight | LedgerBlock]:
        """Yield the height of every node at the beginning and after each change, and the blocks of each channel once, in
        the order of their numbers.

        A node that cannot be read is a `NodeHeight` with a `problem`, and is tried again. Raises LedgerUnreadable if a user
        has to act before anything can be read.
        """
        ...

    async def read(
        self, network: Network, access: LedgerAccess, name: str, channel: str
    ) -> LedgerBlock | LedgerTransaction | None:
        """The block with this number or hash, or the transaction with this hash or id. None if the ledger has neither.

        `channel` is empty if the user named none. Raises LedgerUnreadable if no node answers.
        """
        ...


class Contracts(Protocol):
    """Module `contracts`: deploys and calls the user's contracts. Every function raises BevelError."""

    #: the fields of a request that the platform uses, other than names, `arguments` and `organization`
    OPTIONS: Collection[str]
    #: the shell command that runs the client program in the folder that `bevel-tui connect` has written
    RUN_CLIENT: str

    def add_to_preset(self, network: Network, source: ContractSource, preset_folder: Path | None) -> Network | None:
        """The network with this contract, or None if the platform's presets do not describe contracts.

        Paths in the result are relative to `preset_folder`, and absolute without one.
        """
        ...

    async def deploy(self, network: Network, access: ContractAccess, source: ContractSource) -> ContractResult:
        """Deploy a contract. If the preset describes it, the network has just been deployed: only report the result."""
        ...

    async def invoke(self, network: Network, access: ContractAccess, call: ContractCall) -> ContractResult:
        """Send a transaction and wait until it is committed. A call without a contract is a test transaction."""
        ...

    async def query(self, network: Network, access: ContractAccess, call: ContractCall) -> ContractResult:
        """Call a function without a transaction."""
        ...

    async def list_contracts(self, network: Network, access: ContractAccess) -> Sequence[Contract]:
        """The contracts that this operator can call. It starts no pod."""
        ...

    async def read_client_files(
        self, network: Network, access: ContractAccess, identity: ClientIdentity | None
    ) -> Mapping[str, str]:
        """The files that a client program needs in addition to those of `Connection`, by path.

        They contain a private key only with `identity`, in a file whose name ends with ``.key``.
        """
        ...


class Sources(Protocol):
    """Module `sources`: the user's code in folders on this machine, which a deployment builds into images."""

    def read_versions(self, network: Network) -> Network:
        """The network with the versions that follow from the folders' content. Raises BevelError."""
        ...

    def forget_versions(self, network: Network) -> Network:
        """The network without what `read_versions` adds."""
        ...

    def list_builds(self, network: Network) -> Sequence[ImageBuild]:
        """The images that this operator's pods need. Their tags are the versions in `network`."""
        ...


class Certificates(Protocol):
    """Module `certificates`: instructions for expiring certificates. Pure."""

    #: entries of Secrets with certificates that nothing reads
    UNUSED: Collection[str]
    #: entries of Secrets with certificates that nothing can renew, each with the effect of their end
    NOT_RENEWED: Mapping[str, str]

    def self_signed(self, network: Network, organization: Organization, secret: str) -> SelfSignedSecret | None:
        """The entries of an organization's Secret (by name) whose own key signs its new certificate. None for other
        Secrets."""
        ...

    def advise_renewal(self, secret: str, key: str, *, authority: bool, vault: bool) -> RenewalAdvice:
        """How to replace a certificate. `secret` and `key` are its place. `authority`: it belongs to a
        CA. `vault`: the network also stores its keys in Vault."""
        ...


class Adoption(Protocol):
    """Module `adoption`: describes a network that was deployed without bevel-tui, from its releases. Pure."""

    #: chart -> the values, by dotted path, that the preset determines for a running release
    DECIDED: Mapping[str, Sequence[str]]
    #: values that new nodes copy from the organization's running nodes, in addition to account, cluster, Vault and
    #: pull secret
    COMMON: Sequence[str]

    def endpoints(self, step: ReleaseStep) -> tuple[Endpoint, ...]:
        """The endpoints of a release with Bevel's own chart, without the patches of bevel-tui."""
        ...

    def shared(self, place: AdoptedNamespace) -> frozenset[str]:
        """Texts that are equal in all places of one network and differ between networks, such as a genesis or a CA
        certificate."""
        ...

    def describe(self, places: Sequence[AdoptedNamespace]) -> Description:
        """The preset's settings for the ledger and its organizations. `places` have a shared text, or there is only
        one place.

        Raises ValueError with a sentence for users if a preset cannot describe the network.
        """
        ...


class ReleasePlanner(Protocol):
    """The common part of all modules that plan releases. Pure."""

    #: the behaviour of every chart that the module installs, by chart name
    behaviours: Mapping[str, ChartBehaviour]

    def manifests(self, step: ReleaseStep) -> tuple[Object, ...]:
        """The reduced manifests for `step`. Raises KeyError for a chart of another platform."""
        ...


class Planner(ReleasePlanner, Protocol):
    """Module `planner`: plans a new network. Pure: equal networks have equal steps."""

    def steps(self, network: Network, ports: Mapping[tuple[str, str, str], int] | None = None) -> tuple[Step, ...]:
        """The steps for namespaces, Secrets, releases and handoffs. `ports`: p2p port by (cluster, namespace,
        release)."""
        ...


class Changes(Protocol):
    """Module `changes`: plans a running network. Without it, the planner plans the network as if it were new."""

    def steps(self, network: Network, past: PermanentFacts, ports: PortMap) -> list[Step]:
        """All steps except the gateways'. `ports`: p2p port by (cluster, namespace, release)."""
        ...


class EarlyStarts(Protocol):
    """Module `early_starts`: conditions for steps that can start before an earlier step has ended. Without it, all
    steps wait for the end."""

    def find_rule(self, step: Step) -> EarlyRule | None:
        """The rule for what `step` waits for. None: for the end of all earlier steps."""
        ...

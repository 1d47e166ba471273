"""Preset settings for a Besu network and its organizations."""

from __future__ import annotations

from typing import Annotated, ClassVar, Literal, get_args

from pydantic import Field, ValidationInfo, field_validator

from bevel_tui.platforms.common.container_changes import TOOLS_IMAGE
from bevel_tui.platforms.common.service_names import ServiceNames
from bevel_tui.platforms.common.versions.image_tags import ImageTag
from bevel_tui.platforms.ethereum.enodes import Enode, parse_enode
from bevel_tui.platforms.ethereum.genesis_file import GenesisFile
from bevel_tui.records.fields import Model, Name, SecretRef
from bevel_tui.records.network import Network, PlatformSettings

EvmVersion = Literal["london", "shanghai", "cancun", "prague", "osaka"]
#: oldest first
FORKS: tuple[str, ...] = get_args(EvmVersion)
#: the genesis gas limit if the preset does not set one [besu-genesis/values.yaml]
HIGHEST_GAS_LIMIT = 0x1FFFFFFFFFFFFF
_FROM_GENESIS = ("block_period", "empty_block_period", "evm_version", "gas_limit", "accounts")


class FundedAccount(Model):
    """An account that is prefunded with ether in the genesis."""

    address: Annotated[str, Field(pattern=r"^0x[0-9a-fA-F]{40}$")] = Field(
        description="The account's address, in quotes.", examples=["0x00000000000000000000000000000000000000a1"]
    )
    ether: Annotated[int, Field(ge=1, le=10**15)] = Field(1_000_000, description="The account's balance, in ether.")


class ExternalNode(Model):
    """A node that a partner runs with other tools."""

    name: Name = Field(description="A name for the node, used in messages.")
    enode: Annotated[str, Field(max_length=512)] = Field(
        description="The node's enode URL.", examples=["enode://PUBLIC-KEY@node.example.com:30303"]
    )

    @field_validator("enode")
    @classmethod
    def _normalize_enode(cls, text: str) -> str:
        return str(parse_enode(text))

    @property
    def url(self) -> Enode:
        """The parsed `enode`."""
        return parse_enode(self.enode)


class Besu(PlatformSettings):
    """Hyperledger Besu."""

    unused_when_joining = (*_FROM_GENESIS, "consensus", "chain_id", "transaction_manager", "bootnodes")

    type: Literal["besu"]
    version: ImageTag = Field(
        "23.10.2",
        description="Image tag for hyperledger/besu, 23.10.0 or later. If omitted, a running network keeps its version, and a new one gets the "
        "latest version that supports its consensus and transaction manager.",
    )
    genesis: GenesisFile | None = Field(
        None,
        description="To join an existing QBFT or IBFT 2.0 chain, the path of its genesis.json, relative to the preset. "
        "Requires `version` and `external_nodes`. Omit it to create a new chain.",
    )
    external_nodes: Annotated[tuple[ExternalNode, ...], Field(max_length=50)] = Field(
        (), description="Partners' nodes that your nodes connect to, and that `node_allowlist` admits."
    )
    consensus: Literal["qbft", "ibft2", "clique"] = Field(
        "qbft", description="Consensus protocol that the validators use."
    )
    chain_id: Annotated[int, Field(ge=1, le=4503599627370476)] = Field(
        1337,
        description="Chain ID, used by wallets and in signed transactions. If omitted, a running network keeps its ID, and a new one "
        "gets a random ID.",
    )
    block_period: Annotated[int, Field(ge=1, le=3600)] = Field(
        10, description="Time between blocks, in seconds. If omitted, a running network keeps its value."
    )
    empty_block_period: Annotated[int, Field(ge=1, le=3600)] | None = Field(
        None,
        description="Time between empty blocks, in seconds. Requires QBFT and Besu 26.5.0 or later. "
        "Default: `block_period`. If omitted, a running network keeps its value.",
    )
    evm_version: EvmVersion = Field(
        "london",
        description="The latest fork enabled on the chain; compile contracts for this fork or an earlier one. If omitted, a running network "
        "keeps its fork, and a new one gets the latest fork that its version supports.",
    )
    gas_limit: Annotated[int, Field(ge=1_000_000, le=HIGHEST_GAS_LIMIT)] | None = Field(
        None,
        description="Maximum gas per block. Default: effectively unlimited. If omitted, a running network keeps its value.",
    )
    accounts: Annotated[tuple[FundedAccount, ...], Field(max_length=500)] = Field(
        (),
        description="Accounts to prefund in the genesis. Gas is free, so only accounts that transfer ether need funds.",
    )
    transaction_manager: Literal["none", "tessera"] = Field(
        "none",
        description="Set to `tessera` to enable private transactions. Each member node then has its own Tessera node. Its "
        "pods run as root, and behind a gateway it needs `vault`. The `contract` commands send no private "
        "transactions.",
    )
    bootnodes: bool = Field(
        False, description="Whether to run bootnodes, which member nodes and validators use to discover each other."
    )
    node_allowlist: bool = Field(
        False,
        description="Whether nodes reject p2p connections from nodes that are not in this preset. "
        "Default: `true`, or `false` with `access: public`. A running network keeps its allowlist.",
    )
    account_password: SecretRef | None = Field(
        None, description="Password for the nodes' accounts and for Tessera's keys. Default: random passwords."
    )
    service_names: ServiceNames = "full"

    own_fields: ClassVar[tuple[str, ...]] = ("platform.account_password", "organizations.besu.archive_members")

    @field_validator(*_FROM_GENESIS)
    @classmethod
    def _refuse_with_genesis(cls, value: object, info: ValidationInfo) -> object:
        if info.data.get("genesis") and value != cls.model_fields[str(info.field_name)].default:
            raise ValueError("is determined by the file in `genesis`; remove this field")
        return value

    @property
    def can_have_node_allowlist(self) -> bool:
        """Whether the nodes have only static peers. With bootnodes, they also connect to those that they discover."""
        return not self.bootnodes

    @property
    def has_node_allowlist(self) -> bool:
        """Whether `node_allowlist` is on."""
        return self.node_allowlist

    @property
    def joins_chain(self) -> bool:
        """Whether the preset has the genesis of an existing chain."""
        return self.genesis is not None

    def list_external_nodes(self) -> list[tuple[str, str, int]]:
        """Return the name, host and port of each entry in `external_nodes`."""
        return [(node.name, node.url.host, node.url.port) for node in self.external_nodes]

    def list_dropped_peers(self, wanted: PlatformSettings, dropped_nodes: list[str]) -> list[str]:
        """Name the external nodes that `wanted` drops, and the network's own nodes that leave the allowlist."""
        if not isinstance(wanted, Besu):
            return []
        keys = {node.url.key for node in wanted.external_nodes}
        peers = [f"the external node {node.name}" for node in self.external_nodes if node.url.key not in keys]
        return [*peers, *dropped_nodes] if wanted.node_allowlist else peers

    def with_genesis_settings(self) -> Besu:
        """Return the settings with the consensus, chain ID and block period of the joined chain, if there is one."""
        if self.genesis is None:
            return self
        names = ("consensus", "chain_id", "block_period")
        return self.model_copy(update={name: getattr(self.genesis, name) for name in names})

    def choose_probe_image(self, network: Network) -> str | None:
        """Return the image of the network's Jobs if probe pods can use it too, otherwise None.

        A network with Tessera cannot, because its checks need openssl, which the image does not include.
        """
        return TOOLS_IMAGE if network.has_current_defaults and self.transaction_manager == "none" else None


class BesuRoles(Model):
    """An organization's Besu nodes."""

    validators: Annotated[int, Field(ge=0, le=100)] = Field(
        0,
        description="Number of nodes that create blocks (at most 9). The first organization needs at least one. "
        "A network with 4 validators tolerates one failure.",
    )
    members: Annotated[int, Field(ge=0, le=100)] = Field(
        1, description="Number of nodes that serve applications (at most 9). These nodes do not create blocks."
    )
    archive_members: Annotated[tuple[Annotated[int, Field(ge=1, le=100)], ...], Field(max_length=100)] = Field(
        (),
        description="Numbers of the member nodes that keep the state of every block, such as [2] for the second one. "
        "A node that already has data keeps its storage format.",
    )

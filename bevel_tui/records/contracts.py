"""Contracts and calls of their functions, in the same form for every platform. Fabric calls a contract a chaincode."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any

from bevel_tui.records.ledger import DetailValue

if TYPE_CHECKING:
    from bevel_tui.records.fields import SecretRef


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractRequest:
    """Who acts, and where. A platform refuses the fields for which it has no use."""

    arguments: tuple[str, ...] = ()
    """As typed on a command line. The platform converts them."""
    organization: str = ""
    """The organization that acts. Default: the first suitable one of this operator."""
    channel: str = ""
    key: SecretRef | None = None
    """The private key that signs. Default: a key of the organization in its cluster."""
    value: int = 0
    """The amount of the ledger's currency to send, in its smallest unit."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractSource(ContractRequest):
    """A contract to deploy. `arguments` are those of its constructor or first call."""

    path: Path
    """A source folder or a compiled contract, depending on the platform."""
    name: str = ""
    """The name by which calls find the contract. Default: from `path`."""
    address: str = ""
    """Where the contract is already deployed. Only its name and its interface are recorded."""
    registry: str = ""
    """``HOST/PATH`` to which the contract's image is pushed."""
    default_registry: str = ""
    """The registry if neither `registry` nor the preset names one."""
    collections: Path | None = None
    """A file that defines private data collections."""
    policy: str = ""
    """The organizations that must endorse a transaction, as a signature policy."""
    preset_folder: Path | None = None
    """The folder of the preset's file. With it, the clusters store `path` as that file has it, and not as an absolute path."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractCall(ContractRequest):
    """A call of a function. Without `contract` and `function`, it is a test transaction that changes no data."""

    contract: str = ""
    function: str = ""
    user: str = ""
    """A user of the organization. Default: its administrator."""
    transient: Mapping[str, bytes] = field(default_factory=dict, repr=False)
    """Data that the contract receives and the ledger does not store."""
    endorsers: tuple[str, ...] = ()
    """The organizations that endorse the transaction. Default: enough of them to satisfy the policy."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractEvent:
    """An event that a contract has emitted."""

    name: str
    values: Any = None
    """JSON data."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractResult:
    """The result of a deployment, a committed transaction or a query."""

    contract: str
    function: str = ""
    result: Any = None
    """What the function returned, as JSON data. None if it returned nothing."""
    transaction: str = ""
    """The hash or ID for `bevel-tui ledger`. Empty if no transaction was sent."""
    block: int | None = None
    channel: str = ""
    organization: str = ""
    cluster: str = ""
    """The cluster of the node that received the request."""
    events: tuple[ContractEvent, ...] = ()
    details: Mapping[str, DetailValue] = field(default_factory=dict)
    """Further facts in display order, by user-facing labels such as ``address`` or ``endorsers``."""
    changed: bool = True
    """False for a query, and for the deployment of a contract that was already there."""
    note: str = ""
    """A sentence that the user must read, for example that a simulated cluster has not run the code."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ContractFunction:
    """A function of a contract."""

    name: str
    """The value for `ContractCall.function`."""
    parameters: tuple[str, ...] = ()
    """One description for each argument, such as ``uint256 amount``."""
    is_read_only: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class Contract:
    """A deployed contract."""

    name: str
    channel: str = ""
    functions: tuple[ContractFunction, ...] = ()
    """Empty if the ledger does not know them."""


@dataclass(frozen=True, slots=True)
class ClientIdentity:
    """The identity whose private key a client program gets."""

    organization: str
    user: str = ""

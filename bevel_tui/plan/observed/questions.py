"""Queries that `decide` needs beyond plain reads of Kubernetes objects. `operations.deploy.readers.plan_readers` runs them."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from types import MappingProxyType
from typing import NamedTuple

from bevel_tui.network.consortium.agreement import TermsRevision
from bevel_tui.network.ledger.ledger_forks import ChannelReadings
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.observed_state import ObservedState, Question
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.chain_head import ChainHead
from bevel_tui.records.errors import BevelError
from bevel_tui.records.events import Notice
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import LedgerMetrics
from bevel_tui.records.steps import AddressStep, DnsStep, Step

#: step ID -> channel ("" on a ledger without channels) -> what the node reports
NodeReadings = Mapping[str, Mapping[str, LedgerMetrics]]


class SenderReport(NamedTuple):
    """What an organization's newest signed bundle says: its terms, its founding record, and the key that signed it."""

    revision: TermsRevision
    memory: Mapping[str, str]
    key: str


class BundleReports(NamedTuple):
    """What operators have reported in their bundles: completed steps, the founding record and the chain ID.

    `founding` is from unsigned bundles, and `senders` from signed ones, including this operator's own.
    """

    done: frozenset[str]
    founding: Mapping[str, str]
    chain_id: int | None = None
    senders: Mapping[str, SenderReport] = MappingProxyType({})
    #: a warning for each file in the exchange that does not count
    rejections: tuple[Notice, ...] = ()
    exchange_failure: BevelError | None = None
    #: this operator's organizations whose file in the exchange is signed with a key that the preset does not have
    rekeyed: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class ImportedBundles(Question[BundleReports]):
    """Query for the bundles that this operator has received for a network. A deployment also reads the exchange."""

    network: str


@dataclass(frozen=True, slots=True)
class ReleaseValues(Question[Mapping[str, object]]):
    """Query for the values in a Helm release Secret. The result is empty if the Secret is missing or corrupt."""

    cluster: str
    namespace: str
    secret: str


@dataclass(frozen=True, slots=True)
class FormerCluster(Question[None]):
    """Request to connect to a cluster that only an earlier preset uses, which adds it to `ObservedState.clusters`."""

    cluster: str
    network: Network = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class OtherCluster(Question[ObservedState]):
    """Query for the UID, the records and the given namespaces of a cluster that is not part of the run."""

    name: str
    namespaces: tuple[str, ...]
    network: Network = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class NewestBlocks(Question[NodeReadings]):
    """Query for the newest blocks of the `nodes`, which are step IDs. Nodes that don't respond are omitted."""

    nodes: tuple[str, ...]
    network: Network = field(compare=False, repr=False)
    plan: Plan = field(compare=False, repr=False)
    #: the (channel, number) of blocks whose full hashes this operator's voters also report
    hashed: tuple[tuple[str, int], ...] = ()
    #: whether the nodes also report how many peers they have, if their ledger can
    with_peers: bool = False


@dataclass(frozen=True, slots=True)
class ComparedBlocks(Question[Mapping[str, ChannelReadings]]):
    """Query for the hashes that show whether and where this operator's running `nodes` have forked, by channel."""

    nodes: tuple[LedgerNode, ...]
    network: Network = field(compare=False, repr=False)
    plan: Plan = field(compare=False, repr=False)
    #: the nodes that the run does not manage. Those that this machine can reach are compared too
    others: tuple[LedgerNode, ...] = ()


@dataclass(frozen=True, slots=True)
class ChainHeight(Question[ChainHead | None]):
    """Query the nodes among `steps` for the latest block. The result is None if it is unknown."""

    network: Network = field(compare=False, repr=False)
    steps: tuple[Step, ...] = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class HasDnsRecords(Question[bool]):
    """Query whether a domain has DNS records that a removal must delete."""

    step_id: str
    step: DnsStep = field(compare=False, repr=False)
    gateway: AddressStep | None = field(compare=False, repr=False)
    network: Network = field(compare=False, repr=False)

"""The questions of `decide` that are no plain read of Kubernetes objects. `operations.deploy.plan_readers` has their readers."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

from bevel_tui.plan.running.running import Question, Running
from bevel_tui.records.network import Network
from bevel_tui.records.steps import AddressStep, DnsStep, Step


class BundleReports(NamedTuple):
    """What other operators have reported: the ids of their completed steps, and their founding record."""

    done: frozenset[str]
    founding: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class ImportedBundles(Question[BundleReports]):
    """The bundles that this operator has imported for a network."""

    network: str


@dataclass(frozen=True, slots=True)
class ReleaseValues(Question[Mapping[str, object]]):
    """The values in the Secret with a record of Helm. Empty if it is absent or damaged."""

    cluster: str
    namespace: str
    secret: str


@dataclass(frozen=True, slots=True)
class FormerCluster(Question[None]):
    """A connection to a cluster that only an earlier preset uses. `Running.clusters` then has it."""

    cluster: str
    network: Network = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class OtherCluster(Question[Running]):
    """A look at the identity, the records and these namespaces of a cluster that the run does not change or connect."""

    name: str
    namespaces: tuple[str, ...]
    network: Network = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class NewestBlocks(Question[Mapping[str, int]]):
    """The newest block of each of the `nodes` that answers, by the id of its step."""

    nodes: tuple[str, ...]
    network: Network = field(compare=False, repr=False)
    steps: tuple[Step, ...] = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class ChainHeight(Question[int | None]):
    """The number of the newest block of the chain whose nodes are among `steps`. None if no node has a recent one."""

    network: Network = field(compare=False, repr=False)
    steps: tuple[Step, ...] = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class HasDnsRecords(Question[bool]):
    """Whether a domain has records that a removal must withdraw."""

    step_id: str
    step: DnsStep = field(compare=False, repr=False)
    gateway: AddressStep | None = field(compare=False, repr=False)
    network: Network = field(compare=False, repr=False)

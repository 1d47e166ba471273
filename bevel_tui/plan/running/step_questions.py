"""What the decision for a step needs beyond Kubernetes objects. `operations.deploy.step_readers` has the readers."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple, Protocol, TypeVar

from bevel_tui.plan.graph import Plan
from bevel_tui.plan.running.running import Question
from bevel_tui.records.located_chart import LocatedChart
from bevel_tui.records.objects import Object
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import DnsStep, HandoffStep, ReleaseStep, SecretStep

T = TypeVar("T")


class SecretValues(Protocol):
    """The values of the secret references of a plan."""

    def fill(self, tree: object) -> Any: ...
    def data(self, step: SecretStep) -> dict[str, str]: ...


class PinnedChart(NamedTuple):
    """A chart of Bevel's release. `changed_templates` differ from those in Bevel's Helm repository."""

    version: str
    digest: str
    changed_templates: frozenset[str]


@dataclass(frozen=True, slots=True)
class GivenSecrets(Question[SecretValues]):
    """The secrets that the preset refers to."""


@dataclass(frozen=True, slots=True)
class UnpackedRecord(Question[T | ValueError]):
    """What `unpack` makes of a record of Helm. That is slow, so it happens once. `key` names the record."""

    is_large = True
    key: tuple[str, ...]
    unpack: Callable[[Object], T]
    record: Object = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class UncorrectedChart(Question[LocatedChart]):
    """The chart of a release without the corrections that it lacks. A generated chart depends on the values."""

    step_id: str
    step: ReleaseStep = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class PatchedDigest(Question[str]):
    """The value of the label `PATCHED` that a release would get."""

    step_id: str
    step: ReleaseStep = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class ChartPin(Question[PinnedChart | None]):
    """A chart of Bevel's release that its Helm repository also has."""

    chart: str


@dataclass(frozen=True, slots=True)
class ChartFiles(Question[Mapping[str, bytes]]):
    """The files of a release's chart with these patches."""

    is_large = True
    step_id: str
    patches: tuple[str, ...]
    step: ReleaseStep = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class RenderedUpgrade(Question[tuple[Object, ...] | None]):
    """The objects that an upgrade with these chart files would apply. None if a value is only known during the run.

    `plan` tells where the addresses of gateways are.
    """

    is_large = True
    step_id: str
    files: tuple[tuple[str, bytes], ...] = field(repr=False)
    step: ReleaseStep = field(compare=False, repr=False)
    plan: Plan = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class ImportedSource(Question[Object | None]):
    """The source of a handoff in another operator's bundle."""

    step_id: str
    step: HandoffStep = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class ZoneChange(Question[tuple[str, str] | Problem]):
    """The outcome and the description of the change that a domain's zone needs, or why that is unknown."""

    step_id: str
    addresses: tuple[str, ...]
    other_networks: frozenset[str]
    step: DnsStep = field(compare=False, repr=False)


@dataclass(frozen=True, slots=True)
class LastLogLines(Question[tuple[str, ...]]):
    """The last lines of a container's present run and of the one before. Empty if there are none."""

    cluster: str
    namespace: str
    pod: str
    container: str

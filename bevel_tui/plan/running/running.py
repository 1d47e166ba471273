"""`Running`: what the clusters and the ledger have answered, as one immutable value.

Rules read this value, and never a cluster. It tells three outcomes apart: an absent object is None, and a read that was
forbidden or got no answer raises `Forbidden` or `NoAnswer` in the rule that needs it. So no rule takes silence for absence.

A value has only the answers that a command needs, so that nobody needs more rights than the command. A rule that needs
another fact raises `NotObserved`, which names the questions. `clusters.observe` adds their answers before anything is decided.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any, ClassVar, Generic, TypeVar, cast

from bevel_tui.plan.running import cluster_identities, stored_records
from bevel_tui.plan.running.placement import NetworkPlacement, NetworkSite, Standing, resolve_placement
from bevel_tui.plan.running.stored_records import StoredHistory
from bevel_tui.plan.running.volume_marks import is_claim_of
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.errors import BevelError
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import WITHOUT_HELM_RECORDS, KubeObject, Object
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step

T = TypeVar("T")
Item = TypeVar("Item")


class Forbidden(BevelError):  # noqa: N818
    """The user may not read this."""


class NoAnswer(BevelError):  # noqa: N818
    """The cluster did not answer, or did not accept the user's credentials."""


class UnknownKind(NoAnswer):
    """The cluster does not serve this kind of object."""


@dataclass(frozen=True, slots=True)
class Question(Generic[T]):
    """Something that can be observed. `T` is the type of its answer. Equal questions are asked once."""

    #: a complete proposal drops such a question with its answer, because a run keeps the proposal until its end
    is_large: ClassVar[bool] = False


@dataclass(frozen=True, slots=True)
class OneObject(Question[Object | None]):
    """An object, or None if it is absent."""

    cluster: str
    ref: ObjectRef


@dataclass(frozen=True, slots=True)
class ObjectList(Question[tuple[Object, ...]]):
    """The objects of a kind in one namespace, or in all."""

    cluster: str
    api_version: str
    kind: str
    namespace: str | None = None
    labels: str | None = None
    fields: str | None = None


@dataclass(frozen=True, slots=True)
class Releases(Question[Mapping[str, tuple[Record, ...]]]):
    """The revisions of each Helm release of a namespace, the oldest first."""

    cluster: str
    namespace: str


class NotObserved(Exception):  # noqa: N818
    """A rule needs answers that the value does not have yet."""

    #: continues a chain of rules at the one that has asked, so that an observation need not repeat the earlier ones
    resume: Callable[[Running], object] | None = None

    def __init__(self, questions: Iterable[Question[Any]]) -> None:
        self.questions = tuple(dict.fromkeys(questions))
        super().__init__(*self.questions)


def pair_each(rule: Callable[[Item], T], items: Iterable[Item]) -> list[tuple[Item, T]]:
    """Like `apply_to_each`, with each item beside its result."""
    return apply_to_each(lambda item: (item, rule(item)), items)


def select_each(is_wanted: Callable[[Item], object], items: Iterable[Item]) -> list[Item]:
    """Like `apply_to_each`, but return the items with a true result."""
    return [item for item, result in pair_each(is_wanted, items) if result]


def collect_each(rule: Callable[[Item], Iterable[T]], items: Iterable[Item]) -> list[T]:
    """Like `apply_to_each`, with the parts of all results in one list."""
    return [part for parts in apply_to_each(lambda item: list(rule(item)), items) for part in parts]


def apply_to_each(rule: Callable[[Item], T], items: Iterable[Item]) -> list[T]:
    """Return the rule's result for each item. `NotObserved` names what all of them lack, so that one round reads it."""
    results: list[T] = []
    questions: list[Question[Any]] = []
    for item in items:
        try:
            results.append(rule(item))
        except NotObserved as missing:
            questions += missing.questions
    if questions:
        raise NotObserved(questions)
    return results


def find_named(objects: Iterable[Object], name: str) -> Object | None:
    """Return the object of a list that has this name."""
    return next((obj for obj in objects if obj["metadata"]["name"] == name), None)


@dataclass(frozen=True, slots=True)
class ObservedCluster:
    """How a cluster was reached. `is_former`: only an earlier preset lists it."""

    context: str
    kubeconfig: str | None = None
    is_simulated: bool = False
    is_former: bool = False


@dataclass(frozen=True)
class Running:
    """The answers about one network. `clusters` are those that are connected, by their names in the preset."""

    network: str
    clusters: Mapping[str, ObservedCluster] = field(default_factory=dict)
    #: an answer, or the error that came in its place. Answers can contain keys and passwords
    answers: Mapping[Question[Any], Any] = field(default_factory=dict, repr=False)
    #: when the observation began, in seconds since the epoch
    time: float = 0.0

    def answer(self, question: Question[T]) -> T:
        """The answer to a question. Raises the BevelError that came in its place, or NotObserved."""
        if question not in self.answers:
            raise NotObserved([question])
        answer = self.answers[question]
        if isinstance(answer, BevelError):
            raise answer.with_traceback(None)
        return cast("T", answer)

    def get(self, cluster: str, ref: ObjectRef) -> Object | None:
        """An object, or None if it is absent. Raises Forbidden and NoAnswer."""
        return self.answer(OneObject(cluster, ref))

    def view(self, cluster: str, ref: ObjectRef) -> KubeObject:
        """Like `get`, as a view. That of an absent object is empty."""
        return KubeObject(self.get(cluster, ref))

    def get_if_connected(self, cluster: str, ref: ObjectRef) -> Object | None:
        """Like `get`. A cluster that is not connected, such as another operator's, has no objects."""
        return self.get(cluster, ref) if cluster in self.clusters else None

    def find(self, cluster: str, ref: ObjectRef) -> Object | None:
        """Like `get`, from one list for all objects of the kind in the namespace. An unknown kind has no objects."""
        if ref.namespace is None:
            return self.get(cluster, ref)
        fields = WITHOUT_HELM_RECORDS if ref.kind == "Secret" else None
        try:
            objects = self.answer(ObjectList(cluster, ref.api_version, ref.kind, ref.namespace, fields=fields))
        except UnknownKind:
            return None
        return find_named(objects, ref.name)

    def list(
        self, cluster: str, api_version: str, kind: str, namespace: str | None = None, *, labels: str | None = None
    ) -> tuple[Object, ...]:
        """The objects of a kind. Raises Forbidden, NoAnswer and UnknownKind."""
        return self.answer(ObjectList(cluster, api_version, kind, namespace, labels))

    def list_if_allowed(
        self, cluster: str, api_version: str, kind: str, namespace: str | None = None, *, labels: str | None = None
    ) -> tuple[Object, ...]:
        """Like `list`, but empty if it is forbidden. The review of permissions then reports all that the user lacks."""
        try:
            return self.list(cluster, api_version, kind, namespace, labels=labels)
        except Forbidden:
            return ()

    def select_own(self, network: Network) -> Sequence[Organization]:
        """The organizations of this operator whose clusters are connected."""
        return [org for org in network.organizations if org.managed and org.cluster in self.clusters]

    def is_own(self, step: Step) -> bool:
        """Whether this operator performs a step, in a connected cluster."""
        return step.managed and step.cluster in self.clusters

    def namespace(self, cluster: str, name: str | None) -> RunningNamespace:
        """The content of a namespace."""
        return RunningNamespace(self, cluster, str(name))

    def revisions(self, step: ReleaseStep) -> tuple[Record, ...]:
        """Helm's records of a release, the oldest first."""
        return self.namespace(step.cluster, step.namespace).releases.get(step.release, ())

    def claims_of(self, step: ReleaseStep) -> tuple[ObjectRef, ...]:
        """The claims of a release's StatefulSets."""
        sets = list_rendered(step, "StatefulSet")
        claims = self.namespace(step.cluster, step.namespace).claims if sets else ()
        return tuple(
            ObjectRef("v1", "PersistentVolumeClaim", claim.name, step.namespace)
            for claim in map(KubeObject, claims)
            if any(is_claim_of(claim.name, stateful_set.name) for stateful_set in sets)
        )

    def has_data(self, step: Step) -> bool:
        """Whether a release has volumes, or objects that its Jobs have created. Both stay when it is removed."""
        if not isinstance(step, ReleaseStep):
            return False
        return bool(self.claims_of(step)) or any(apply_to_each(lambda p: self.get(step.cluster, p.ref), step.produces))

    def identity(self, cluster: str) -> str:
        """The uid of a cluster's namespace kube-system. Empty if it cannot be read."""
        try:
            return self.view(cluster, cluster_identities.SYSTEM).uid
        except BevelError:
            return ""

    def require_identity(self, cluster: str) -> None:
        """Raises NoAnswer if the identity is unknown for another reason than the user's rights. A guard must not go on then."""
        with contextlib.suppress(Forbidden):
            self.get(cluster, cluster_identities.SYSTEM)

    @cached_property
    def identities(self) -> Mapping[str, str]:
        """The identity of each cluster that tells it."""
        return {name: uid for name, uid in pair_each(self.identity, self.clusters) if uid}

    def records_in(self, cluster: str) -> StoredHistory:
        """The records under the network's name in one cluster."""
        refs = (stored_records.inventory_ref(self.network), stored_records.founding_ref(self.network))
        return stored_records.make_history(*apply_to_each(lambda ref: self.get(cluster, ref), refs))

    @cached_property
    def placement(self) -> NetworkPlacement:
        """What each connected cluster is to the network, and where the records place the network."""
        sites = {}
        for name, history in pair_each(self.records_in, self.clusters):
            cluster = self.clusters[name]
            sites[name] = NetworkSite(
                self.network, cluster.context, self.identities.get(name, ""), history, cluster.kubeconfig
            )
        return resolve_placement(sites)

    @property
    def namesakes(self) -> Sequence[str]:
        """The clusters whose records are those of another network with the same name."""
        return self.placement.select(Standing.NAMESAKE)

    @cached_property
    def records(self) -> Mapping[str, StoredHistory]:
        """The network's records in the clusters of the preset. Those that the placement ignores are empty."""
        return {
            name: StoredHistory() if name in self.placement.ignored else self.records_in(name)
            for name, cluster in self.clusters.items()
            if not cluster.is_former
        }

    @property
    def has_records(self) -> bool:
        """Whether a cluster has an inventory or a founding record."""
        return any(stored.founding or stored.inventory for stored in self.records.values())

    @property
    def has_inventory(self) -> bool:
        """Whether a deployment has begun, and no `destroy` has followed it."""
        return any(stored.inventory for stored in self.records.values())

    @property
    def pending_checks(self) -> Mapping[str, str]:
        """The marks of a deployment that has not reached its last checks, by cluster."""
        return {name: each.pending_checks for name, each in self.records.items() if each.pending_checks is not None}


@dataclass(frozen=True, slots=True)
class RunningNamespace:
    """A view of `Running`. Its properties raise as `Running.get` does."""

    running: Running
    cluster: str
    name: str

    @property
    def manifest(self) -> Object | None:
        """The Namespace itself, or None if it is absent."""
        return self.running.get(self.cluster, ObjectRef("v1", "Namespace", self.name))

    @property
    def releases(self) -> Mapping[str, tuple[Record, ...]]:
        """The revisions of each Helm release, the oldest first."""
        return self.running.answer(Releases(self.cluster, self.name))

    @property
    def secrets(self) -> tuple[Object, ...]:
        """The Secrets, except for Helm's records."""
        return self.running.answer(ObjectList(self.cluster, "v1", "Secret", self.name, fields=WITHOUT_HELM_RECORDS))

    @property
    def secret_names(self) -> set[str]:
        """The names of `secrets`."""
        return {secret.name for secret in map(KubeObject, self.secrets)}

    @property
    def claims(self) -> tuple[Object, ...]:
        """The PersistentVolumeClaims."""
        return self.running.list(self.cluster, "v1", "PersistentVolumeClaim", self.name)

    @property
    def pods(self) -> tuple[Object, ...]:
        """The pods."""
        return self.running.list(self.cluster, "v1", "Pod", self.name)

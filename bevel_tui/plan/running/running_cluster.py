"""One cluster of a `Running`, with the reads that the decisions for its releases have in common."""

from __future__ import annotations

import contextlib
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from functools import partial
from typing import TypeVar

from bevel_tui.network.model import Network
from bevel_tui.plan.running import stored_records
from bevel_tui.plan.running.argocd_applications import API, KIND
from bevel_tui.plan.running.release_records import unpacked
from bevel_tui.plan.running.running import Forbidden, Running, UnknownKind, collect_each, pair_each
from bevel_tui.plan.running.step_questions import UnpackedRecord
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import JsonView, KubeObject, Object
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef, ReleaseStep

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class RunningCluster:
    """The methods raise as those of `Running` do."""

    running: Running
    name: str

    def records(self, namespace: str, release: str) -> tuple[Record, ...]:
        """All revisions of a release, the oldest first."""
        return self.running.namespace(self.name, namespace).releases.get(release, ())

    def get(self, ref: ObjectRef) -> Object | None:
        """See `Running.get`."""
        return self.running.get(self.name, ref)

    def find_all(self, refs: Iterable[ObjectRef]) -> dict[ObjectRef, Object | None]:
        """Like `Running.find`, in one round of the observation."""
        return dict(pair_each(partial(self.running.find, self.name), refs))

    def unpack(self, step: ReleaseStep, record: Record, unpack: Callable[[Object], T]) -> T:
        """The content of a revision. Raises ValueError if it is absent or damaged."""
        secret = self.get(ObjectRef("v1", "Secret", record.secret, step.namespace))
        if secret is None:
            raise ValueError(f"Secret {record.secret} does not exist")
        return self.unpack_object(secret, unpack)

    def unpack_object(self, stored: Object, unpack: Callable[[Object], T]) -> T:
        """The content of a Secret or ConfigMap with a record of Helm. Raises ValueError if it is damaged."""
        stored = KubeObject(stored)
        key = (self.name, stored.kind, str(stored.namespace), stored.name)
        content = self.running.answer(UnpackedRecord(key, unpack, stored.json))
        if isinstance(content, ValueError):
            raise content
        return content

    def applications(self) -> tuple[Object, ...]:
        """Argo CD's Applications."""
        return self.everywhere(API, KIND)

    def inventory(self, network: str) -> Network | None:
        """The network that bevel-tui has applied to this cluster. None if there is none, or if it is unreadable."""
        text = self.running.view(self.name, stored_records.inventory_ref(network)).data.get(stored_records.NETWORK_KEY)
        try:
            return None if text is None else stored_records.parse_inventory(network, text)
        except BevelError:  # of a newer version
            return None

    def everywhere(self, api_version: str, kind: str, labels: str | None = None) -> tuple[Object, ...]:
        """The objects of a kind in all namespaces; none if the user may not list them or the kind does not exist."""
        try:
            return self.running.list(self.name, api_version, kind, labels=labels)
        except (Forbidden, UnknownKind):
            return ()

    def stored_elsewhere(self, namespace: str, release: str) -> KubeObject | None:
        """The newest record of a release that is not a Secret in the release's namespace. It may contain passwords.

        Flux keeps it in the namespace of the HelmRelease (``storageNamespace``), and ``HELM_DRIVER=configmap`` in a
        ConfigMap. Only the record itself says which namespace its release has. None if there is none, or if the user
        may not list these objects in all namespaces.
        """
        labels = f"owner=helm,name={release}"
        candidates = collect_each(lambda kind: self.everywhere("v1", kind, labels), ("Secret", "ConfigMap"))
        by_version = {}
        for stored in map(KubeObject, candidates):
            if (stored.kind, stored.namespace) == ("Secret", namespace):
                continue
            with contextlib.suppress(ValueError):
                record = JsonView(self.unpack_object(stored, unpacked))
                if record.text("namespace") == namespace:
                    by_version[record.number("version")] = stored
        return by_version[max(by_version)] if by_version else None

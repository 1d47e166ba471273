"""One Kubernetes object before and after a run. Every way in which a run writes is expressed in this form."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.records.effects import locate_in_cluster
from bevel_tui.records.kubernetes.changed_objects import WORKLOADS
from bevel_tui.records.kubernetes.comparison import FieldChange, compare_object
from bevel_tui.records.objects import Object, Workload
from bevel_tui.records.steps import ObjectRef


@dataclass(frozen=True, slots=True, kw_only=True)
class ObjectChange:
    """`before` is the live object, and `after` what the run leaves. None means absent. They may contain secrets."""

    step_id: str
    cluster: str
    ref: ObjectRef
    before: Object | None = field(default=None, repr=False)
    after: Object | None = field(default=None, repr=False)
    #: its manifest in the installed release, and how people have changed it since
    installed: Object | None = field(default=None, repr=False)
    manual: Sequence[FieldChange] = field(default=(), repr=False)
    #: Helm applies the pod template that it has applied before, so other differences come from defaults and webhooks
    has_same_template: bool = False
    #: the run deletes the pods of this workload, whatever their template is
    deletes_pods: bool = False
    #: it holds keys or data that no deployment can create again
    is_data: bool = False
    #: False if it depends on an earlier step or on a chart's hook whether the change happens
    is_certain: bool = True
    #: ``unreadable``: the read was forbidden or failed, so `before` is its manifest. ``unrendered``: `after` is a guess
    gap: Literal["unreadable", "unrendered", ""] = ""

    @property
    def place(self) -> str:
        """The name of the object in `Effect.objects`."""
        return locate_in_cluster(self.cluster, self.ref)


def list_lost_fields(change: ObjectChange) -> list[FieldChange]:
    """Return the manual changes that the object no longer has afterwards."""
    if not change.manual or change.installed is None or change.after is None:
        return list(change.manual)
    remaining = [(each.path, each.new) for each in compare_object(change.installed, change.after)]
    return [each for each in change.manual if (each.path, each.new) not in remaining]


def starts_pods(change: ObjectChange) -> bool:
    """Whether a workload that has no pods gets some."""
    return change.ref.kind in WORKLOADS and not _has_pods(change.before) and _has_pods(change.after)


def replaces_pods(change: ObjectChange) -> bool:
    """Whether the running pods of a workload are replaced."""
    if change.ref.kind not in WORKLOADS or not _has_pods(change.before) or change.after is None:
        return False
    if change.deletes_pods:
        return True
    before = Workload(change.before).template
    after = Workload(change.after).template
    if not change.has_same_template:
        return before != after
    # the annotation of `kubectl rollout restart` is no manual change, but its loss restarts the pods too
    loses_annotations = bool(before.annotations.keys() - after.annotations.keys())
    return loses_annotations or any(each.path[:2] == ("spec", "template") for each in list_lost_fields(change))


def _has_pods(workload: Object | None) -> bool:
    return workload is not None and Workload(workload).replicas > 0

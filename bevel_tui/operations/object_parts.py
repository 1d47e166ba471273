"""Helpers for copying fields from one Kubernetes object to another, used by backups and renewals."""

from __future__ import annotations

from bevel_tui.records.objects import MutableObject, Object

#: the pod spec fields that control where a pod runs and how it pulls images; affinity is excluded because it can refer
#: to other pods
SCHEDULING = ("imagePullSecrets", "nodeSelector", "tolerations")


def select_fields(fields: Object, *names: str) -> MutableObject:
    """Return the named fields, omitting any that are missing or empty."""
    return {name: fields[name] for name in names if fields.get(name)}

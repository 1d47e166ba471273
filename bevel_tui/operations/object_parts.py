"""Parts of objects from which backups and renewals build other objects. Pure."""

from __future__ import annotations

from bevel_tui.records.objects import MutableObject, Object

#: the fields of a pod's spec that decide where it runs and how it pulls images, without the rules about other pods
SCHEDULING = ("imagePullSecrets", "nodeSelector", "tolerations")


def select_fields(fields: Object, *names: str) -> MutableObject:
    """Those of the named fields that are not empty."""
    return {name: fields[name] for name in names if fields.get(name)}

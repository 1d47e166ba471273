"""The mark that Argo CD puts on the objects it applies.

[argo-cd: docs/user-guide/resource_tracking.md, docs/operator-manual/app-any-namespace.md]
"""

from __future__ import annotations

from bevel_tui.records.objects import KubeObject, Object

MANAGER = "Argo CD"
#: annotation with ``<application>:<group>/<kind>:<namespace>/<name>``
TRACKING = "argocd.argoproj.io/tracking-id"


def application_of(obj: Object | None) -> str:
    """The Application that an object belongs to, as the program argocd names it. Empty if Argo CD does not track it by
    annotation."""
    name = KubeObject(obj).annotations.get(TRACKING, "").partition(":")[0]
    # an Application outside of Argo CD's own namespace has that namespace before its name
    return name.replace("_", "/", 1)

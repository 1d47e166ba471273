"""Read the tracking annotation that Argo CD adds to the objects it applies.

[argo-cd: docs/user-guide/resource_tracking.md, docs/operator-manual/app-any-namespace.md]
"""

from __future__ import annotations

from bevel_tui.records.objects import KubeObject, Object

MANAGER = "Argo CD"
#: annotation with ``<application>:<group>/<kind>:<namespace>/<name>``
TRACKING = "argocd.argoproj.io/tracking-id"


def get_argocd_application(obj: Object | None) -> str:
    """Return the name of the object's Application, in the form that the argocd CLI uses.

    The result is empty if Argo CD does not track the object by annotation.
    """
    name = KubeObject(obj).annotations.get(TRACKING, "").partition(":")[0]
    # an Application outside Argo CD's own namespace is prefixed with its namespace
    return name.replace("_", "/", 1)

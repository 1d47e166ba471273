"""The patch that removes a chart's routes, for gateways that get their routes from `plan.route_chart` instead.

The charts' own option, ``proxy.provider: none``, is unsuitable because it would also give the nodes cluster-internal
addresses.
"""

from __future__ import annotations

import re

from bevel_tui.charts.chart_files import PatchMismatchError, Tree, templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.records.gateways.facts import AMBASSADOR_API

NO_CHART_ROUTES = "no-chart-routes"

_FILTER = """{{- define "NAME" }}
TEXT
{{ end }}
{{- range regexSplit "(?m)^---.*$" (include "NAME" .) -1 }}
{{- $object := fromYaml . | default dict }}
{{- if not (or (eq (get $object "kind") "Ingress") (hasPrefix "getambassador.io/" (get $object "apiVersion"))) }}
---
{{ . }}
{{- end }}
{{- end }}
"""


def is_chart_route(api_version: str, kind: str) -> bool:
    """Return whether the patch removes objects of this kind."""
    return kind == "Ingress" or api_version == AMBASSADOR_API


@define_patch(NO_CHART_ROUTES)
def drop_chart_routes(tree: Tree) -> Tree:
    """Filter Ingresses and Ambassador resources out of the output of every template that contains them."""
    patched = dict(tree)
    for path, text in templates(tree).items():
        if re.search(r"^kind: Ingress|getambassador\.io/", text, re.MULTILINE):
            patched[path] = _FILTER.replace("NAME", f"bevel-tui.routes.{path}").replace("TEXT", text).encode()
    if patched == tree:
        raise PatchMismatchError("its templates do not contain a route")
    return patched

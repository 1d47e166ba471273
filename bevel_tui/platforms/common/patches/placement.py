"""The patch that gives all pods a node selector and tolerations."""

from __future__ import annotations

import re

from bevel_tui.charts.chart_files import PatchMismatchError, Tree, templates
from bevel_tui.charts.patches import define_patch
from bevel_tui.platforms.common.release_steps import POD_PLACEMENT

_ACCOUNT = re.compile(r"^(?P<indent>[ ]+)serviceAccountName:.*$", re.MULTILINE)
#: matches only at the indentation of a pod's fields, since a route's `hostname` is indented less
_HOSTNAME = re.compile(r"^(?P<indent> {6})hostname:.*$", re.MULTILINE)
_RESTART = re.compile(r"^(?P<indent>[ ]+)restartPolicy:.*$", re.MULTILINE)


def _add_placement(match: re.Match[str]) -> str:
    """Return the matched line, followed by optional nodeSelector and tolerations fields at the same indentation."""
    indent = match["indent"]
    lines = [match[0]]
    for key in ("nodeSelector", "tolerations"):
        lines += [
            f"{indent}{{{{- with ($.Values.global.placement | default dict).{key} }}}}",
            f"{indent}{key}: {{{{ toJson . }}}}",
            f"{indent}{{{{- end }}}}",
        ]
    return "\n".join(lines)


@define_patch(POD_PLACEMENT)
def pod_placement(tree: Tree) -> Tree:
    """Add ``global.placement.nodeSelector`` and ``global.placement.tolerations`` to every pod spec.

    Bevel's charts have no such values. The patch finds a pod spec by its serviceAccountName. Pod specs without one (in
    indy-register-identity, in cenm-gateway's Job, in corda-node's database) are found by restartPolicy or hostname.
    """
    patched = dict(tree)
    for path, text in templates(tree).items():
        anchor = next((a for a in (_ACCOUNT, _RESTART, _HOSTNAME) if a.search(text)), None)
        if anchor is None:
            continue
        if re.search(r"^\s*(?:nodeSelector|tolerations):", text, re.MULTILINE):
            raise PatchMismatchError(f"{path} already has node selectors or tolerations")
        patched[path] = anchor.sub(_add_placement, text).encode()
    if patched == tree:
        raise PatchMismatchError("its templates do not contain a pod spec")
    return patched

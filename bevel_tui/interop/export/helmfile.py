"""Export a plan for helmfile, as one file that covers all clusters and orders the releases with `needs`.

Handoffs run automatically as hooks. Secret values are templates, which helmfile fills in from the environment or from
files at run time.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from itertools import pairwise
from typing import Any

from bevel_tui.interop.export import prerequisites
from bevel_tui.interop.export.handoffs import slug
from bevel_tui.interop.export.releases import ExportPlan, export_values, release_folder
from bevel_tui.records.steps import ReleaseStep, SecretValue
from bevel_tui.text.yaml_documents import dump_document

#: in seconds; matches bevel-tui's own timeout
TIMEOUT = 900


def render_files(export_plan: ExportPlan) -> dict[str, str]:
    """Return the contents of helmfile.yaml and of each release's values file, by path."""
    body = {
        # the dependencies are already in charts/; without skipDeps, helmfile would look for them at the relative paths
        # in Bevel's charts
        "helmDefaults": {
            "createNamespace": True,
            "skipDeps": True,
            "timeout": TIMEOUT,
            "wait": True,
            "waitForJobs": True,
        },
        "releases": [_build_release(export_plan, step) for step in export_plan.releases],
    }
    contents = {"helmfile.yaml": _HEAD + dump_document(body)}
    for step in export_plan.releases:
        contents[values_path(step)] = _render_values(step)
    return contents


_HEAD = "# Written by bevel-tui. Run `helmfile sync` here; README.md lists the prerequisites.\n"


def values_path(step: ReleaseStep) -> str:
    """Return the path of a release's values file.

    The file is a template (.gotmpl) only if the values contain secrets.
    """
    return f"values/{release_folder(step)}.yaml" + (".gotmpl" if prerequisites.list_secret_gaps(step) else "")


def _build_release(export_plan: ExportPlan, step: ReleaseStep) -> dict[str, object]:
    release_entry: dict[str, object] = {
        "name": step.release,
        "namespace": step.namespace,
        "kubeContext": export_plan.context(step.cluster),
        "chart": f"./charts/{release_folder(step)}",
        "values": [values_path(step)],
        "labels": {"part": "gateway" if step in export_plan.gateways else "ledger"},
    }
    needs = export_plan.before(step)
    if needs:
        release_entry["needs"] = [
            f"{export_plan.context(need.cluster)}/{need.namespace}/{need.release}" for need in needs
        ]
    if step.later:
        release_entry |= {"wait": False, "waitForJobs": False}
    hooks = list(_list_hooks(export_plan, step))
    if hooks:
        release_entry["hooks"] = hooks
    return release_entry


def _list_hooks(export_plan: ExportPlan, step: ReleaseStep) -> Iterator[dict[str, object]]:
    for handoff in export_plan.waits_for(step):
        if handoff.crossing is None:
            yield {"events": ["presync"], "showlogs": True, "command": "sh", "args": [f"./handoffs/{slug(handoff)}.sh"]}
    # check for the other operator's file, because Helm would otherwise install the chart without it
    for handoff in export_plan.files_for(step):
        if handoff.crossing == "import":
            path = f"charts/{release_folder(step)}/{handoff.target_file}"
            yield {"events": ["presync"], "command": "test", "args": ["-s", path]}


def _render_values(step: ReleaseStep) -> str:
    """Return the contents of a release's values file.

    Secrets become templates that insert JSON, which is valid YAML.
    """
    plain, _ = export_values(step)
    gaps = prerequisites.list_secret_gaps(step)
    if not gaps:
        return dump_document(plain)
    marks: dict[str, str] = {}
    for i, gap in enumerate(gaps):
        mark = f"BEVEL-TUI-SECRET-{i}"
        _set_value(plain, gap.path, mark)
        if isinstance(gap.value, SecretValue):
            marks[mark] = _render_secret(gap.value)
    # escape the chart's own double braces, so that helmfile does not interpret them
    text = dump_document(plain).replace("{{", '{{ "{{" }}')
    for mark, template in marks.items():
        text = text.replace(mark, template)
    return text


def _render_secret(value: SecretValue) -> str:
    if value.env:
        return f"{{{{ requiredEnv {json.dumps(value.env)} | toJson }}}}"
    return f'{{{{ readFile {json.dumps(value.file)} | trimSuffix "\\n" | toJson }}}}'


def _set_value(tree: Any, path: tuple[str | int, ...], value: str) -> None:
    for part, following in pairwise(path):
        if isinstance(part, str) and part not in tree:
            tree[part] = [] if isinstance(following, int) else {}
        tree = tree[part]
    tree[path[-1]] = value

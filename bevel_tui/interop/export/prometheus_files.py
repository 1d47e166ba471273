"""Export the alert rules as one file per cluster, for Prometheus installations that do not use the Prometheus Operator."""

from __future__ import annotations

from bevel_tui.interop.export.releases import ExportPlan
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import JsonView, KubeObject
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.yaml_documents import dump_document


def render_rule_files(export_plan: ExportPlan) -> dict[str, str]:
    """Return the contents of the rule files by name. Raises BevelError(USAGE) if the preset has no `monitoring`
    section.

    Each cluster gets its own file, because an alert for a missing node only works in the Prometheus that scrapes that
    node's cluster.
    """
    groups: dict[str, dict[str, list[object]]] = {}
    for step in export_plan.releases:
        for group in _list_rule_groups(step):
            rules = groups.setdefault(step.cluster, {}).setdefault(group["name"], [])
            # every organization has a copy of the ledger-wide rules, so skip duplicates
            rules += [rule for rule in group["rules"] if rule not in rules]
    if not groups:
        raise BevelError(
            Code.USAGE,
            "The preset has no alert rules, because it has no `monitoring` section.",
            remedy="Add `monitoring: {}` to the preset.",
        )
    return {
        f"{cluster}.yaml": dump_document(
            {"groups": [{"name": name, "rules": rules} for name, rules in by_name.items()]}
        )
        for cluster, by_name in groups.items()
    }


def _list_rule_groups(step: ReleaseStep) -> list[JsonView]:
    objects = map(KubeObject, manifests(step) if step.origin == "own" else ())
    return [group for obj in objects if obj.kind == "PrometheusRule" for group in obj.spec.parts("groups")]

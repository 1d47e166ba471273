"""What steps of Besu and GoQuorum need of the steps before them, where that is less than their end.

A node enters itself in the list of static peers before its pod starts. Nodes do so at the same time: a later node
finds the others there and dials them. Members that take the list over need all entries, and no running node.

Nodes need the genesis and keys, not the end of the Job that creates them: Kubernetes reports this end seconds later.
"""

from __future__ import annotations

from functools import partial

from bevel_tui.platforms.common.module_protocols import EarlyRule
from bevel_tui.records.steps import HandoffStep, ReleaseStep, Step, StepNeed


def find_rule(step: Step) -> EarlyRule | None:
    """The conditions of `step` on earlier releases; see `EarlyStarts`."""
    return partial(_find_condition, step) if isinstance(step, ReleaseStep | HandoffStep) else None


def _find_condition(
    step: ReleaseStep | HandoffStep, earlier: ReleaseStep, passed_on: StepNeed | None
) -> StepNeed | None:
    if earlier.origin == "gateways":  # routes do not need them, and nodes retry their peers
        return passed_on
    if earlier.chart.endswith("-genesis") and (step.cluster, step.namespace) == (earlier.cluster, earlier.namespace):
        return _genesis_condition(earlier)
    if earlier.chart.endswith("-node") and (condition := _find_node_condition(step, earlier)):
        return condition
    return passed_on if isinstance(step, ReleaseStep) and step.origin == "ledger" else None


def _find_node_condition(step: ReleaseStep | HandoffStep, node: ReleaseStep) -> StepNeed | None:
    """The condition of handoffs on an earlier node, and of the nodes in its namespace."""
    if isinstance(step, HandoffStep):
        return StepNeed(node.id, "applied")
    if (step.chart, step.namespace) != (node.chart, node.namespace):
        return None
    # the entry of a bootnode is read once; Tessera's hooks replace their ConfigMap whatever its version is
    one_by_one = node.values["node"].get("isBootnode") or (step.lane is not None and node.lane is not None)
    return StepNeed(node.id, "applied" if one_by_one else "begun")


def _genesis_condition(release: ReleaseStep) -> StepNeed | None:
    """The condition of nodes on the genesis of their namespace.

    The release of a later organization contains the founder's files. The founder's Job creates its objects in a fixed
    order, so the last one is sufficient. With Vault the Job goes on after that: if it fails there, it creates another
    genesis. [besu-genesis/templates/genesis-job-init.yaml, quorum-genesis/templates/genesis-job-init.yaml]
    """
    if not release.produces:
        return StepNeed(release.id, "applied")
    if release.values["global"]["vault"]["type"] == "hashicorp":
        return None
    refs_by_name = {product.ref.name: product.ref for product in release.produces}
    return StepNeed(release.id, "made", (refs_by_name.get("besu-peers") or release.produces[-1].ref,))

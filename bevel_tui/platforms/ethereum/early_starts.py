"""Rules that let Besu and GoQuorum steps start before the steps they depend on have finished.

A node adds itself to the list of static peers before its pod starts. Nodes can do this concurrently, because a later
node finds the others in the list and dials them. Member organizations can copy the list as soon as it is complete, even
if no node is running yet.

Nodes need the genesis and the keys, but they don't have to wait for the Job that creates them to finish. Kubernetes
only reports that Job as complete several seconds after the objects exist.
"""

from __future__ import annotations

from functools import partial

from bevel_tui.platforms.common.definition.planner import EarlyRule
from bevel_tui.records.steps import HandoffStep, ReleaseStep, Step, StepNeed


def find_rule(step: Step) -> EarlyRule | None:
    """Return the rule for what `step` needs from earlier releases, or None if it waits until they finish.

    See `EarlyStarts`.
    """
    return partial(_find_condition, step) if isinstance(step, ReleaseStep | HandoffStep) else None


def _find_condition(
    step: ReleaseStep | HandoffStep, earlier: ReleaseStep, passed_on: StepNeed | None
) -> StepNeed | None:
    if earlier.origin == "gateways":  # routes can be created without the gateways, and nodes retry their peers
        return passed_on
    if earlier.chart.endswith("-genesis") and (step.cluster, step.namespace) == (earlier.cluster, earlier.namespace):
        return _find_genesis_condition(earlier)
    if earlier.chart.endswith("-node"):
        condition = _find_node_condition(step, earlier)
        if condition:
            return condition
    return passed_on if isinstance(step, ReleaseStep) and step.origin == "ledger" else None


def _find_node_condition(step: ReleaseStep | HandoffStep, node: ReleaseStep) -> StepNeed | None:
    """Return what a handoff, or another node in the same namespace, needs from the earlier `node`."""
    if isinstance(step, HandoffStep):
        return StepNeed(node.id, "applied")
    if (step.chart, step.namespace) != (node.chart, node.namespace):
        return None
    # a bootnode's entry is read only once, and Tessera's hooks overwrite their ConfigMap without checking its version
    one_by_one = node.values["node"].get("isBootnode") or (step.lane is not None and node.lane is not None)
    return StepNeed(node.id, "applied" if one_by_one else "begun")


def _find_genesis_condition(release: ReleaseStep) -> StepNeed | None:
    """Return what nodes need from the genesis release in their namespace.

    The founder's release runs a Job that creates its objects in a fixed order, so it is enough to wait for the last
    object. In the other organizations, the release only contains copies of the founder's files.

    With Vault, nodes wait for the whole Job. It has more work to do after creating the last object, and if that work
    fails, the retry generates a new genesis. [besu-genesis/templates/genesis-job-init.yaml,
    quorum-genesis/templates/genesis-job-init.yaml]
    """
    if not release.produces:
        return StepNeed(release.id, "applied")
    if release.values["global"]["vault"]["type"] == "hashicorp":
        return None
    refs_by_name = {product.ref.name: product.ref for product in release.produces}
    return StepNeed(release.id, "made", (refs_by_name.get("besu-peers") or release.produces[-1].ref,))

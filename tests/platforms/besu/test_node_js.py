"""New networks get the current Node.js, and running ones keep theirs until their owner asks."""

import re

import pytest

from bevel_tui.plan.build import build
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.corrections import list_missing_corrections, list_revisions, revert_missing_corrections
from bevel_tui.platforms.common.versions.version_facts import list_images
from bevel_tui.records.steps import ReleaseStep
from tests.platforms.networks import besu


def list_used(steps):
    return {image for step in steps for image in re.findall(r"docker.io/library/node:[\w.-]+", repr(manifests(step)))}


@pytest.mark.parametrize("defaults", [2024, 2026])
def test_running_nodes_keep_their_node_js(defaults):
    plan = build(besu(platform={"node_allowlist": True}, defaults=defaults))
    steps = [step for step in plan.steps if isinstance(step, ReleaseStep) and step.origin == "ledger"]
    stored = {s.id: {n: r for n, r in list_revisions(s).items() if not n.startswith("node-js")} for s in steps}
    assert list_used(steps) == {list_images("node")[-1]}
    assert list_used(revert_missing_corrections(step, stored[step.id]) for step in steps) == {list_images("node")[0]}
    node = next(step for step in steps if step.chart == "besu-node")
    assert all(each.is_security for each in list_missing_corrections(node, stored[node.id]))
    assert list_missing_corrections(node, stored[node.id])

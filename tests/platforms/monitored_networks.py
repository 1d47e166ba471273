"""Preset documents with monitoring enabled, and the monitoring releases that are planned for them."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bevel_tui.network.model import Network
from bevel_tui.records.steps import ReleaseStep
from tests.laws.cluster_model import plan_network
from tests.platforms.networks import make_document

MONITORING = {"labels": {"release": "prometheus"}}

BESU = make_document(
    {"type": "besu", "block_period": 5}, "ambassador",
    [{"name": "founder", "cluster": "east", "besu": {"validators": 4, "members": 0}},
     {"name": "joiner", "cluster": "west", "besu": {"members": 1}}],
    monitoring=MONITORING,
)  # fmt: skip
QUORUM = make_document(
    {"type": "quorum"}, "ambassador",
    [{"name": "founder", "cluster": "east", "quorum": {"validators": 4, "members": 1}}], monitoring=MONITORING,
)  # fmt: skip
FABRIC = make_document(
    {"type": "fabric", "channels": [{"name": "all"}]}, "haproxy",
    [{"name": "founder", "cluster": "east", "fabric": {"orderers": 3, "peers": 1}},
     {"name": "joiner", "cluster": "west", "fabric": {"peers": 1}}],
    monitoring=MONITORING,
)  # fmt: skip

SUBSTRATE = make_document(
    {"type": "substrate"}, "ambassador",
    [{"name": "founder", "cluster": "east", "substrate": {"validators": 4, "members": 1}}], monitoring=MONITORING,
)  # fmt: skip


def monitoring_steps(preset: Mapping[str, Any]) -> dict[str, ReleaseStep]:
    """The monitoring release of each organization."""
    steps = plan_network(Network.model_validate(preset)).steps
    return {
        str(step.organization): step
        for step in steps
        if isinstance(step, ReleaseStep) and step.release == "ledger-monitoring"
    }

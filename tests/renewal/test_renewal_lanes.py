"""What the failure of one node means for the lanes of a renewal."""

import asyncio
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.operation import StopSignal
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.platforms.common.certificates.enrolment_records import EnrolledIdentity
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.renewal import node_replacements


def make_lane(name):
    organization = SimpleNamespace(name=name, leads={})
    return [
        node_replacements.DueNode(organization, EnrolledIdentity(f"{name}-peer{number}", "", "peer", ()), None)
        for number in range(2)
    ]


async def test_failed_node_ends_other_lanes_after_their_node(monkeypatch):
    """`replace_node` needs a cluster; here it is the order of starts and ends that counts."""
    events = []

    async def replace_node(org, identity, remark):
        yield f"{identity.name} begins"
        await asyncio.sleep(0.01 if org.name == "a" else 0.03)
        if identity.name == "a-peer0":
            raise BevelError(Code.STEP_FAILED, "the node did not start")
        yield f"{identity.name} ends"

    monkeypatch.setattr(node_replacements, "replace_node", replace_node)
    lanes = [make_lane("a"), make_lane("b")]
    with pytest.raises(BevelError, match="did not start"):
        async for report in node_replacements.replace_lanes(lanes, None, StopSignal(Cancellation())):
            events.append(str(report))
    assert events == ["a-peer0 begins", "b-peer0 begins", "b-peer0 ends"]

"""A preset with a mistake is deployed, corrected and deployed again."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.faults.fault_testbed import FaultTestbed, read_outcome

pytestmark = [
    pytest.mark.sandbox,
    pytest.mark.timeout(300),
    pytest.mark.parametrize("testbed", [str(Path(__file__).with_name("tiny.yaml"))], indirect=True, ids=["tiny"]),
]


def with_version(testbed: FaultTestbed, version: str) -> Any:
    platform = testbed.network.platform.model_copy(update={"version": version})
    return testbed.network.model_copy(update={"platform": platform})


async def test_a_corrected_image_reaches_the_pod_that_never_started(testbed: FaultTestbed) -> None:
    testbed.world.unpullable.add("*:23.10.9")
    code, text = read_outcome(await testbed.deploy(network=with_version(testbed, "23.10.9")))
    assert code != 0
    assert "23.10.9" in text

    events = await testbed.deploy(network=with_version(testbed, "23.10.2"))
    assert read_outcome(events)[0] == 0, read_outcome(events)
    notices = [event.text for event in events if event.type == "notice"]
    deleted = [text for text in notices if text.startswith("Deleted pod ") and "it used an outdated template" in text]
    assert deleted
    assert len(set(deleted)) == len(deleted), "each pod once"

    before = testbed.writes("east")
    assert read_outcome(await testbed.deploy(network=with_version(testbed, "23.10.2")))[0] == 0
    assert testbed.writes("east") == before

"""A preset with a mistake is deployed, corrected and deployed again."""

from __future__ import annotations

from typing import Any

import pytest

from tests.faults.scene import Scene, ended

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


def with_version(scene: Scene, version: str) -> Any:
    platform = scene.network.platform.model_copy(update={"version": version})
    return scene.network.model_copy(update={"platform": platform})


async def test_a_corrected_image_reaches_the_pod_that_never_started(scene: Scene) -> None:
    scene.world.unpullable.add("*:23.10.9")
    code, text = ended(await scene.deploy(network=with_version(scene, "23.10.9")))
    assert code != 0
    assert "23.10.9" in text

    events = await scene.deploy(network=with_version(scene, "23.10.2"))
    assert ended(events)[0] == 0, ended(events)
    notices = [event.text for event in events if event.type == "notice"]
    deleted = [text for text in notices if text.startswith("Deleted pod ") and "it used an outdated template" in text]
    assert deleted
    assert len(set(deleted)) == len(deleted), "each pod once"

    before = scene.writes("east")
    assert ended(await scene.deploy(network=with_version(scene, "23.10.2")))[0] == 0
    assert scene.writes("east") == before

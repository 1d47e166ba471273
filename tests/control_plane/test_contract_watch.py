"""Contract: watches, streaming lists, bookmarks, versions that are gone. Answers in ``answers/``."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from typing import Any

import pytest

MAPS = "/api/v1/namespaces/{ns}/secrets"


def secret(name: str, **labels: str) -> dict[str, Any]:
    return {"metadata": {"name": name, "labels": labels}}


async def take(events: AsyncIterator[dict[str, Any]], number: int) -> list[str]:
    """The first changes, as ``TYPE name``; bookmarks aside."""
    found: list[str] = []
    async with asyncio.timeout(60):
        async for event in events:
            if event["type"] != "BOOKMARK":
                meta = event["object"].get("metadata", {})
                found.append(f"{event['type']} {meta.get('name')}")
            if len(found) == number:
                break
    return found


async def version(api_recorder: Any) -> str:
    _, listed = await api_recorder.raw("GET", MAPS)
    return str(listed["metadata"]["resourceVersion"])


async def test_a_watch_goes_on_from_a_version(api_recorder: Any) -> None:
    await api_recorder.raw("POST", MAPS, secret("before"))
    since = await version(api_recorder)
    await api_recorder.raw("POST", MAPS, secret("a"))
    await api_recorder.raw("PATCH", f"{MAPS}/a", {"data": {"x": "eA=="}}, patch="merge")
    await api_recorder.raw("PATCH", f"{MAPS}/a", {"data": {"x": "eA=="}}, patch="merge")  # changes nothing
    await api_recorder.raw("DELETE", f"{MAPS}/a")
    api_recorder.note("from a version", await take(api_recorder.watch(MAPS, resourceVersion=since), 3))
    api_recorder.note("from the start", await take(api_recorder.watch(MAPS), 1))
    api_recorder.note("from zero", await take(api_recorder.watch(MAPS, resourceVersion="0"), 1))


async def test_a_selector_makes_comings_and_goings(api_recorder: Any) -> None:
    since = await version(api_recorder)
    await api_recorder.raw("POST", MAPS, secret("a"))
    await api_recorder.raw("PATCH", f"{MAPS}/a", {"metadata": {"labels": {"in": "yes"}}}, patch="merge")
    await api_recorder.raw("PATCH", f"{MAPS}/a", {"metadata": {"labels": {"x": "y"}}}, patch="merge")
    await api_recorder.raw("PATCH", f"{MAPS}/a", {"metadata": {"labels": {"in": "no"}}}, patch="merge")
    await api_recorder.raw("DELETE", f"{MAPS}/a")
    await api_recorder.raw("POST", MAPS, secret("b", **{"in": "yes"}))
    api_recorder.note(
        "by label", await take(api_recorder.watch(MAPS, resourceVersion=since, labelSelector="in=yes"), 4)
    )
    api_recorder.note(
        "by name", await take(api_recorder.watch(MAPS, resourceVersion=since, fieldSelector="metadata.name=b"), 1)
    )
    await api_recorder("GET", MAPS, watch="true", labelSelector="=x")


async def test_a_streaming_list_ends_with_its_bookmark(api_recorder: Any) -> None:
    for name in ("a", "b"):
        await api_recorder.raw("POST", MAPS, secret(name))
    query = {"sendInitialEvents": "true", "resourceVersionMatch": "NotOlderThan", "allowWatchBookmarks": "true"}
    async with asyncio.timeout(60):
        async for event in api_recorder.watch(MAPS, **query):
            meta = event["object"]["metadata"]
            api_recorder.note(
                "event", [event["type"], event["object"]["kind"], meta.get("name"), meta.get("annotations")]
            )
            if event["type"] == "BOOKMARK":
                current = await version(api_recorder)
                api_recorder.note("the bookmark's version", int(meta["resourceVersion"]) <= int(current))
                break
    await api_recorder("GET", MAPS, watch="true", sendInitialEvents="true")
    await api_recorder("GET", MAPS, sendInitialEvents="true", resourceVersionMatch="NotOlderThan")


async def test_a_watch_that_may_idles_with_bookmarks(api_recorder: Any, request: pytest.FixtureRequest) -> None:
    since = await version(api_recorder)
    seen = [
        e async for e in api_recorder.watch(MAPS, resourceVersion=since, allowWatchBookmarks="true", timeoutSeconds="6")
    ]
    if not seen and request.node.callspec.params.get("server") == "real":
        # "Clients should not assume bookmarks are returned at any specific interval, nor may they assume the server
        # will send any BOOKMARK event" (Kubernetes API concepts): a server that has nothing newer to say keeps still.
        pytest.skip("the real API server had no bookmark to send in 6 s")
    api_recorder.note(
        "the last event", [seen[-1]["type"], seen[-1]["object"]["kind"], sorted(seen[-1]["object"]["metadata"])]
    )
    api_recorder.note("events", sorted({e["type"] for e in seen}))


async def test_the_server_ends_a_watch_in_time(api_recorder: Any) -> None:
    async with asyncio.timeout(60):
        seen = [
            e async for e in api_recorder.watch(MAPS, resourceVersion=await version(api_recorder), timeoutSeconds="1")
        ]
    api_recorder.note("without bookmarks", seen)


async def test_versions_that_are_gone(api_recorder: Any) -> None:
    since = await version(api_recorder)
    for name in "abc":
        await api_recorder.raw("POST", MAPS, secret(name))
    _, page = await api_recorder.raw("GET", MAPS, limit="1")
    await api_recorder.raw("POST", MAPS, secret("d"))
    api_recorder.server.forget()
    await api_recorder.until(MAPS, lambda status, _: status == 200)
    await api_recorder.raw("POST", MAPS, secret("e"))
    async for event in api_recorder.watch(MAPS, resourceVersion=since):
        event["object"]["message"] = event["object"].get("message", "").partition(":")[0]  # then it names versions
        api_recorder.note("a watch", event)
        break
    status, answer = await api_recorder.raw("GET", MAPS, resourceVersion=since, resourceVersionMatch="Exact")
    api_recorder.note("a list", [status, answer["reason"], answer["message"].partition(":")[0]])
    status, answer = await api_recorder.raw("GET", MAPS, limit="1", **{"continue": page["metadata"]["continue"]})
    api_recorder.note(
        "the next page",
        [status, answer["reason"], answer["message"].partition(".")[0], "continue" in answer["metadata"]],
    )


async def test_versions_that_make_no_sense(api_recorder: Any) -> None:
    await api_recorder("GET", MAPS, watch="true", resourceVersion="nonsense")
    await api_recorder("GET", MAPS, resourceVersion="nonsense")
    await api_recorder("GET", MAPS, resourceVersionMatch="Exact")


async def test_what_a_deletion_says(api_recorder: Any) -> None:
    _, made = await api_recorder.raw("POST", MAPS, {**secret("a"), "data": {"x": "eA=="}})
    since = made["metadata"]["resourceVersion"]
    await api_recorder.raw("DELETE", f"{MAPS}/a")
    async with asyncio.timeout(60):
        async for event in api_recorder.watch(MAPS, resourceVersion=since):
            api_recorder.note("event", event)
            api_recorder.note("newer than the object", int(event["object"]["metadata"]["resourceVersion"]) > int(since))
            break

"""Only a cluster that does not respond at all may be treated as lost."""

from __future__ import annotations

import asyncio
import json

import pytest
from aiohttp import web
from aiohttp.test_utils import RawTestServer

from bevel_tui.clusters.search_sites import search_sites
from bevel_tui.plan.observed.site_search import SiteSearch

HANG = 0


@pytest.mark.parametrize(
    ("version_status", "other_status", "is_lost"),
    [
        (403, 403, False),
        (401, 401, False),
        (429, 429, False),
        (500, 500, False),
        (200, HANG, False),
        (502, 502, True),
        (HANG, HANG, True),
    ],
)
async def test_a_cluster_that_rejects_requests_is_not_lost(version_status, other_status, is_lost, tmp_path):
    ended = asyncio.Event()

    async def respond(request):
        status = version_status if request.path == "/version" else other_status
        if status == HANG:
            await ended.wait()
        return web.json_response({}, status=status or 200, headers={"Retry-After": "60"})

    async with RawTestServer(respond) as server:
        kubeconfig = tmp_path / "config"
        document = {
            "clusters": [{"name": "old", "cluster": {"server": f"http://127.0.0.1:{server.port}"}}],
            "users": [{"name": "old", "user": {"token": "x"}}],
            "contexts": [{"name": "old", "context": {"cluster": "old", "user": "old"}}],
        }
        kubeconfig.write_text(json.dumps(document))
        results = await search_sites(str(kubeconfig), SiteSearch("pay", timeout=3))
        ended.set()
    assert [result.error is not None for result in results] == ([] if is_lost else [True])

"""Errors of `api.adopt` before a network is found."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from aiohttp import web

from bevel_tui import api
from bevel_tui.clusters.connect_clusters import LOG_IN_AGAIN
from bevel_tui.records.errors import BevelError, Code


async def test_expired_login_is_not_called_a_network_problem(tmp_path: Path) -> None:
    async def refuse(_: web.Request) -> web.Response:
        return web.json_response({"kind": "Status", "reason": "Unauthorized", "message": "Unauthorized"}, status=401)

    app = web.Application()
    app.router.add_get("/{path:.*}", refuse)
    runner = web.AppRunner(app)
    await runner.setup()
    site = web.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    try:
        config = {
            "clusters": [{"name": "c", "cluster": {"server": f"http://127.0.0.1:{runner.addresses[0][1]}"}}],
            "users": [{"name": "u", "user": {"token": "expired"}}],
            "contexts": [{"name": "east", "context": {"cluster": "c", "user": "u"}}],
        }
        (tmp_path / "kubeconfig").write_text(yaml.safe_dump(config))
        with pytest.raises(BevelError) as refused:
            await api.adopt(kubeconfig=str(tmp_path / "kubeconfig"))
    finally:
        await runner.cleanup()
    assert refused.value.code is Code.ACCESS_DENIED
    (cause,) = refused.value.details
    assert cause.startswith("east:") and cause.endswith("Unauthorized")
    assert refused.value.remedy == LOG_IN_AGAIN

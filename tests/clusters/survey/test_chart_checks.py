"""What doctor says about charts."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.clusters.survey.chart_checks import check_charts
from tests.clusters.helm.releases import FILES, make_archive, serve_release
from tests.http_server import LoopbackServer

OTHER = make_archive({**FILES, "platforms/ledger/charts/node/values.yaml": b"{}"})


@pytest.fixture
def github(monkeypatch: pytest.MonkeyPatch) -> Iterator[LoopbackServer]:
    with serve_release(monkeypatch) as web:
        yield web


async def list_statuses(charts: object = None, *, online: bool = True) -> list[str]:
    return [answer.status for answer in await check_charts(None, charts and str(charts), online=online)]


async def test_doctor_fills_the_cache_unless_offline(github: LoopbackServer) -> None:
    assert (await list_statuses(online=False), github.paths()) == (["skipped"], [])
    assert await list_statuses() == ["ok"]
    assert await list_statuses(online=False) == ["ok"]


async def test_other_content_fails_only_for_the_default(github: LoopbackServer, tmp_path: Path) -> None:
    github.pages["/tag"] = github.pages["/commit"] = OTHER
    (tmp_path / "own.tar.gz").write_bytes(OTHER)
    assert await list_statuses() == ["failed"]
    assert await list_statuses(tmp_path / "own.tar.gz") == ["warning"]


async def test_unreachable_default_is_a_warning(github: LoopbackServer) -> None:
    github.answers = 0
    assert await list_statuses() == ["warning"]


async def test_useless_sources_fail(tmp_path: Path) -> None:
    assert await list_statuses(tmp_path / "none", online=False) == ["failed"]
    assert await list_statuses("ftp://x", online=False) == ["failed"]


async def test_every_chart_of_the_preset_is_checked(tmp_path: Path) -> None:
    """The node's chart has the right version, but its patches do not fit. The other charts are missing."""
    (tmp_path / "own.tar.gz").write_bytes(make_archive({"Chart.yaml": b"name: besu-node\nversion: 1.1.0\n"}))
    source = str(tmp_path / "own.tar.gz")
    answers = await check_charts(api.load("besu-two-clusters"), source, source, online=False)
    assert {answer.status for answer in answers} == {"failed"}
    named = {name for answer in answers for name in ("besu-genesis", "besu-node", "patch") if name in answer.summary}
    assert len(named) == 3
    assert {answer.subject for answer in answers} == {"ledger", "gateways"}

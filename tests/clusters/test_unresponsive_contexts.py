"""A command waits only once for a cluster that does not respond."""

import asyncio
import json

import pytest

from bevel_tui.clusters.connect_clusters import connect_client
from bevel_tui.clusters.kube import transport
from bevel_tui.clusters.silent_contexts import forget_silence, remember_silence
from bevel_tui.clusters.state import find_networks
from bevel_tui.records.errors import BevelError, Code


@pytest.fixture
async def silent_server(tmp_path, monkeypatch):
    """Yield the kubeconfig of a server that never responds, and the list of its connections."""
    monkeypatch.setattr(transport, "FIRST_RESPONSE_TIMEOUT", 0.2)
    connections = []
    server = await asyncio.start_server(lambda reader, writer: connections.append(writer), "127.0.0.1", 0)
    document = {
        "clusters": [
            {"name": "north", "cluster": {"server": f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}"}}
        ],
        "users": [{"name": "north", "user": {}}],
        "contexts": [{"name": "north", "context": {"cluster": "north", "user": "north"}}],
    }
    (tmp_path / "kubeconfig").write_text(json.dumps(document))
    yield str(tmp_path / "kubeconfig"), connections
    server.close()
    for connection in connections:
        connection.close()


async def count_new_connections(kubeconfig, connections):
    before = len(connections)
    with pytest.raises(BevelError) as raised:
        await connect_client("north", kubeconfig)
    assert raised.value.code is Code.CLUSTER_UNREACHABLE
    return len(connections) - before


async def test_a_context_that_has_timed_out_is_not_tried_again_until_the_run_ends(silent_server):
    with remember_silence():
        assert await count_new_connections(*silent_server)
        assert not await count_new_connections(*silent_server)
        forget_silence()
        assert await count_new_connections(*silent_server)


async def test_a_timeout_in_the_search_for_a_network_counts(silent_server, monkeypatch):
    monkeypatch.setattr(transport, "FIRST_RESPONSE_TIMEOUT", 5)
    monkeypatch.setattr(find_networks, "_TIMEOUT_SECONDS", 0.2)
    with remember_silence():
        await find_networks.find_networks("trade", [], silent_server[0])
        assert not await count_new_connections(*silent_server)

"""Read a pod's page of metrics through a forwarded port. The verdict and the rule for stopping a node share this way."""

from __future__ import annotations

import asyncio

from bevel_tui.kube.client import KubeClient
from bevel_tui.kube.port_forward import forward_port
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import Target


async def read_metrics_page(client: KubeClient, namespace: str, pod: str, port: int, seconds: float) -> str:
    """The page, or an empty text if the pod answers with an error. Raises ApiError, ProbeError and OSError, also after `seconds`."""
    async with asyncio.timeout(seconds), forward_port(client, namespace, pod, port) as local_port:
        target = Target("localhost", local_port, "127.0.0.1", Dialer(), seconds)
        response = await http(target, None, False, {}, path="/metrics")
    return response.text if response.status == 200 else ""

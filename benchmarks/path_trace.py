"""How long a trace takes when its hops time out: ``python benchmarks/path_trace.py``.

The real requests and the real probe script run against a loopback port that accepts connections and never responds. The
script gets the largest number of requests that a trace can have. The time to read the cluster's objects, to open port
forwards and to start the pod is not included. Exits with 1 if the total exceeds 10 s.
"""

from __future__ import annotations

import asyncio
import os
import socket
import sys
import time

from bevel_tui.operations.deploy.probe.trace_failures import MAX_POD_REQUESTS
from bevel_tui.reachability.connection_probes import CONNECTIONS
from bevel_tui.reachability.probe_pod.script import HOP_SECONDS, SCRIPT, HopProbe, read
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.trace.requests import RepeatedRequest
from bevel_tui.records.steps import Endpoint

LIMIT_SECONDS = 10.0
LOOPBACK = "127.0.0.1"
#: eight groups, each with three requests to the address, four node ports, eight to the gateway and two to the node
REQUESTS_FROM_HERE = 8 * 17


async def measure(port: int) -> float:
    """Print the duration of both phases, and return their sum."""
    endpoint = Endpoint("peer0", "west", "carrier", "peer0", "peer0.test", 443, "tls", "tls", "peer0.carrier:7051")
    request = RepeatedRequest(endpoint, CONNECTIONS["tls"], None, Dialer(), "silent", is_handshake=True)
    started = time.perf_counter()
    outcomes = await asyncio.gather(*(request.send(LOOPBACK, port) for _ in range(REQUESTS_FROM_HERE)))
    from_here = time.perf_counter() - started
    print(f"from this machine  {from_here:4.1f} s  {outcomes.count('silent')} requests timed out")

    arguments = [HopProbe("tls", f"peer{number}.test", LOOPBACK, port).argument for number in range(MAX_POD_REQUESTS)]
    environment = {"PATH": os.environ["PATH"], "PROBE_TIMEOUT": str(HOP_SECONDS)}
    process = await asyncio.create_subprocess_exec(
        "/bin/sh", "-c", SCRIPT, "probe", *arguments, env=environment, stdout=asyncio.subprocess.PIPE
    )
    output, _ = await process.communicate()
    total = time.perf_counter() - started
    outcomes = list(read(output.decode().splitlines()).hops.values())
    print(f"in the probe pod   {total - from_here:4.1f} s  {outcomes.count('silent')} requests timed out")
    print(f"total              {total:4.1f} s  (limit: {LIMIT_SECONDS:g} s)")
    return total


if __name__ == "__main__":
    with socket.create_server((LOOPBACK, 0), backlog=512) as server:
        sys.exit(asyncio.run(measure(server.getsockname()[1])) > LIMIT_SECONDS)

"""What a running pebble answers in the sandbox."""

from __future__ import annotations

from bevel_tui.sandbox.workloads.shared_state import PlatformServices, SimulatedHttpResponse

SERVICES = PlatformServices(
    http={"pebble": lambda world, component, method, path, body: SimulatedHttpResponse(200, b"plop")}
)

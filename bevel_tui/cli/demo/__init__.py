"""`bevel-tui demo`: runs the real engine and screens against simulated clusters that stop when the command exits.

The network is deployed like any other, but the user is waiting for it. So the sandbox starts before this process
imports the engine and the screens, and simulated time runs fast until the client starts.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.run_settings import read_appearance
from bevel_tui.cli.setup import run_wizard
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers

if TYPE_CHECKING:
    from bevel_tui.cli.demo.demo_network import DemoNetwork
    from bevel_tui.ui.demo import DemoApp

#: A block needs four of the six validators, so the ledger survives the loss of any one cluster.
PRESET = """
apiVersion: bevel-tui/v1
kind: Network
name: demo
platform: {type: besu, block_period: 2, empty_block_period: 10}
gateway: {type: haproxy}
pods: {size: small}
clusters:
  - {name: east, context: bevel-east, domain: east.example.test}
  - {name: west, context: bevel-west, domain: west.example.test}
  - {name: north, context: bevel-north, domain: north.example.test}
organizations:
  - {name: maker, cluster: east, besu: {validators: 2, members: 0}}
  - {name: carrier, cluster: west, besu: {validators: 2, members: 0}}
  - {name: bank, cluster: north, besu: {validators: 2, members: 0}}
"""
_CONTEXTS = ("bevel-east", "bevel-west", "bevel-north")
_DEPLOYMENT_SPEED = 100.0
#: a version that the simulated registry does not have
BROKEN_VERSION = "26.11.99"


@click.command(cls=help_format.ClickCommand)
def command(open_wizard: Callable[[], int] = run_wizard) -> int:
    """Watch a network on three simulated clusters survive a lost cluster, an outage and a failed upgrade.

    The demo needs no cluster, containers or Internet access. Without a terminal, it prints plain text.

    \b
    Examples:
      bevel-tui demo
    """
    shrink_tls_buffers()
    if not options.can_show_screens():
        return asyncio.run(_print_text())
    code = asyncio.run(_show_screens(read_appearance()))
    return open_wizard() if code is None else code


@asynccontextmanager
async def start_demo() -> AsyncIterator[DemoNetwork]:
    """Run the demo's clusters for the duration of the context, without waiting for them to start."""
    from bevel_tui.sandbox.process import start_in_background

    async with start_in_background(
        _CONTEXTS, speed=_DEPLOYMENT_SPEED, faults=[f"image-missing:*:{BROKEN_VERSION}"]
    ) as sandbox:
        from bevel_tui.cli.demo.demo_network import DemoNetwork

        yield DemoNetwork(PRESET, sandbox, BROKEN_VERSION)


async def _print_text() -> int:
    async with start_demo() as demo:
        from bevel_tui.cli.demo.plain_text import print_demo

        return await print_demo(demo)


async def _show_screens(appearance: dict[str, Any]) -> int | None:
    """Return the exit code, or None if the user continues with the wizard."""
    async with start_demo() as demo:
        app = build_app(demo, **appearance)
        with api.terminal_taken():
            code = await app.run_async()
    if app.wants_wizard:
        return None
    from bevel_tui.cli.demo.plain_text import print_next_steps
    from bevel_tui.cli.output.choose_renderer import results

    print_next_steps(results())
    return code or 0


def build_app(demo: DemoNetwork, **appearance: Any) -> DemoApp:
    """Build the app that shows the demo's screens."""
    from bevel_tui.cli.dashboard import build_screen
    from bevel_tui.ui.demo import DemoApp
    from bevel_tui.ui.deployment.session import Deployment

    return DemoApp(
        Deployment(network=demo.network, options=demo.options, clusters=demo.open_clusters, rehearsal=True),
        demo,
        lambda: build_screen(demo.watch(), kubeconfig=demo.kubeconfig, network=demo.network.name, rehearsal=True),
        **appearance,
    )

"""`bevel-tui demo`: runs the real engine and screens against simulated clusters that stop when the command exits."""

from __future__ import annotations

import asyncio
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.run_settings import read_appearance
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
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
#: Speed up simulated time, so that the demo takes about a minute.
SPEED = 5.0
#: Seconds between rounds of checks. It is short so that the dashboard shows the recovery quickly.
PROBE = 5.0


@click.command(cls=help_format.ClickCommand)
def command() -> int:
    """Deploy a network to three simulated clusters, see it survive the loss of one, and repair an outage.

    The demo needs no cluster, containers or Internet access. Without a terminal, it prints plain text.

    \b
    Examples:
      bevel-tui demo
    """
    from bevel_tui.cli.demo.plain_text import print_demo, print_next_steps
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.network.load import parse

    shrink_tls_buffers()
    if not options.can_show_screens():
        return asyncio.run(print_demo(parse(PRESET), SPEED))

    app = build_app(parse(PRESET))
    with api.terminal_taken():
        code = app.run()
    print_next_steps(results())
    return code or 0


def build_app(network: Network) -> DemoApp:
    """Build the app that shows the demo's screens. Raises BevelError if the settings are invalid."""
    from bevel_tui.cli.dashboard import build_screen
    from bevel_tui.cli.setup import build_hooks
    from bevel_tui.sandbox import practice
    from bevel_tui.ui.demo import DemoApp
    from bevel_tui.ui.wizard.session import Setup

    return DemoApp(
        Setup(hooks=build_hooks(SPEED)._replace(demo=None)),
        network,
        sandbox=practice,
        build_dashboard=lambda deployed, kubeconfig: build_screen(
            api.watch([deployed], kubeconfig=kubeconfig, probe=PROBE),
            kubeconfig=kubeconfig,
            network=deployed.name,
            rehearsal=True,
        ),
        **read_appearance(),
    )

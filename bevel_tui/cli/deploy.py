"""`bevel-tui deploy`.

Simulated clusters run in a child process, so that a deployment treats them like any others.
"""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format
from bevel_tui.cli.common import options as shared
from bevel_tui.cli.common.confirmation import describe_contexts
from bevel_tui.cli.common.effects_question import confirm_effects, needs_new_consent
from bevel_tui.cli.common.local_deployment import deploy_in_started_clusters, start_local_clusters
from bevel_tui.cli.common.options import is_served, shows_screens
from bevel_tui.cli.common.run_output import onto_path, show_run, write_summary
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.common.tls_buffers import shrink_tls_buffers
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.views.confirmation_text import size

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.views.state import RunView


#: seconds for a whole run without --timeout
RUN_BUDGET = 3600.0


@click.command(cls=help_format.ClickCommand)
@shared.preset
@shared.deployment
@click.pass_context
def command(ctx: click.Context, /, preset: str | None, **given: Any) -> None:
    """Deploy the network defined in a preset to its clusters, or apply preset changes.

    Subsequent runs apply only what has changed. If a run is interrupted, the next run resumes it.

    \b
    Examples:
      bevel-tui deploy my-network.yaml              show the effects, then ask
      bevel-tui deploy my-network.yaml --yes        no prompt
      bevel-tui deploy my-network                   resume a stopped network
      bevel-tui deploy besu-haproxy --sandbox       rehearse
      bevel-tui deploy besu-haproxy --local         run on this machine, with kind
    """
    ctx.exit(deploy(shared.require_preset(preset), **given))


@dataclass(frozen=True, slots=True, kw_only=True)
class DeployArguments:
    """The options of `bevel-tui deploy`, as given."""

    own: tuple[str, ...]
    sandbox: bool
    kubeconfig: str | None
    charts: str | None
    gateway_charts: str | None
    timeout: float | None
    allow_destructive: tuple[str, ...]
    forget_clusters: tuple[str, ...]
    corrections: bool
    yes: bool
    output: str
    color: str
    speed: float
    local: bool = False

    @property
    def needs_consent(self) -> bool:
        """Whether the command asks before it changes clusters."""
        return not (self.sandbox or self.local or self.yes)


def deploy(preset: str, **options: object) -> int:
    """Deploy. Raises BevelError for errors before the run starts."""
    shrink_tls_buffers()
    return asyncio.run(_run_deployment(preset, DeployArguments(**options)))  # type: ignore[arg-type]


async def _run_deployment(preset: str, options: DeployArguments) -> int:
    from bevel_tui.clusters.local_networks import is_local

    _refuse_conflicting_options(options)
    network = shared.load_network(preset, options.own, decide=False, local=options.local)
    preset_file = preset if shared.get_found_network() is None else None
    plan = api.plan(network)
    for source in (options.charts, options.gateway_charts):
        _must_exist(source)
    start_clusters = partial(start_local_clusters, preset) if is_local(network) and not options.sandbox else None
    # a question needs running clusters, and JSON lines begin with run-started
    if start_clusters is not None and (options.needs_consent or options.output == "jsonl"):
        network, start_clusters = await start_clusters(network, None), None
    run_options = api.RunOptions(
        kubeconfig=options.kubeconfig,
        charts=options.charts,
        gateway_charts=options.gateway_charts,
        timeout=options.timeout or RUN_BUDGET,
        allow_destructive=options.allow_destructive,
        forget_clusters=options.forget_clusters,
        corrections=options.corrections,
        left_alone=shared.get_left_alone(),
    )
    if options.needs_consent:
        run_options = await confirm_effects(
            f"Deploy network {network.name}: {size(plan)} to {describe_contexts(network)}?",
            network,
            run_options,
            notes=plan.notes,
            remedy="Add --yes to deploy without a prompt, or --sandbox to rehearse on simulated clusters.",
        )
    if options.output == "screen":
        from bevel_tui.cli.common.deployment_screen import deploy_on_screen

        simulate = partial(_open_clusters, options=options) if options.sandbox else None
        flags = shared.repeat_options(options.own)
        code, view = await deploy_on_screen(preset_file, network, run_options, flags, simulate, start_clusters)
    else:
        with cancel_on_signals() as cancel:
            async with _open_clusters(network, options) as (network, kubeconfig):
                run_options = replace(run_options, kubeconfig=kubeconfig)
                events = deploy_in_started_clusters(network, run_options, cancel, start_clusters)
                code, view = await show_run(events, options.output, options.color)
    if options.output == "jsonl":  # JSON lines describe one run
        return code
    if needs_new_consent(view):
        return await _run_deployment(preset, options)
    if options.output != "screen" or not is_served():
        _write_result(view, network, preset_file, options)
    return code


def _refuse_conflicting_options(options: DeployArguments) -> None:
    if options.output == "screen" and not shows_screens():
        message = "-o screen needs a terminal with a UTF-8 locale."
        raise BevelError(Code.USAGE, message, remedy="Use -o text or -o jsonl.")
    if options.local and (options.sandbox or shared.named_contexts()):
        message = "--local creates its own clusters, so it cannot be combined with --sandbox or --context."
        raise BevelError(Code.USAGE, message, remedy="Omit one of the options.")


def _write_result(view: RunView, network: Network, preset_file: str | None, options: DeployArguments) -> None:
    from bevel_tui.cli.output import short_summary
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.clusters.local_networks import is_local
    from bevel_tui.views.next_steps import after, lines

    steps = after(
        view.finished,
        preset_file,
        flags=shared.repeat_options(options.own),
        kubeconfig=options.kubeconfig,
        rehearsal=options.sandbox,
        records_missing=bool(view.list_missing_domains()),
        checks=view.checks,
        network=None if options.sandbox else network,
    )
    if options.output != "plain" and short_summary.is_short(view) and view.finished is not None:
        first_steps = (*onto_path(), *steps[: 2 if is_local(network) else 1])
        short_summary.write(results(colour=options.color), view, view.finished, first_steps)
    else:
        write_summary(view, options.color, lines((*onto_path(), *steps)), is_short=options.output != "plain")


@asynccontextmanager
async def _open_clusters(network: Network, options: DeployArguments) -> AsyncIterator[tuple[Network, str | None]]:
    """Yield the Network and the kubeconfig: the given ones, or those of simulated clusters that end with the context."""
    if not options.sandbox:
        yield network, options.kubeconfig
        return
    from bevel_tui.sandbox.practice import simulate_clusters

    async with simulate_clusters(network, speed=options.speed) as simulated:
        yield simulated


def _must_exist(charts: str | None) -> None:
    """Report a chart source that does not exist before any cluster is asked. Raises BevelError."""
    if not charts:
        return
    from bevel_tui.clusters.helm.chart_sources import parse

    folder = parse(charts).path
    if folder is not None and not Path(folder).expanduser().exists():
        raise BevelError(Code.CHART_MISSING, f"The chart folder or archive {folder} does not exist.")

"""`bevel-tui deploy`: deploys a network, or applies the changes in its preset.

Simulated clusters run in a child process, so a deployment treats them like any other cluster.
"""

from __future__ import annotations

import sys
import time
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import aclosing, asynccontextmanager
from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import click

from bevel_tui import api
from bevel_tui.api.inventory import read_deployed
from bevel_tui.cli.common import help_format
from bevel_tui.cli.common import options as shared
from bevel_tui.cli.common.confirmation import describe_contexts
from bevel_tui.cli.common.effects_prompt import confirm_effects, needs_new_consent, spell_notes
from bevel_tui.cli.common.options import can_show_screens, is_served
from bevel_tui.cli.common.run_output import show_run, suggest_path_export
from bevel_tui.cli.common.run_settings import read_appearance
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers
from bevel_tui.clusters.shared_connections import end_observation
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import get_invocation
from bevel_tui.system.locations import expand_home
from bevel_tui.system.tasks import run_blocking

if TYPE_CHECKING:
    from bevel_tui.clusters.stop_pause_retry import Cancellation
    from bevel_tui.network.model import Network
    from bevel_tui.records.events import AnyEvent
    from bevel_tui.ui.deployment.session import StartClusters
    from bevel_tui.views.state import RunView

_ADD_YES = "Add --yes to deploy without a prompt, or --sandbox to rehearse on simulated clusters."
_ADD_YES_TO_ROLLBACK = "Add --yes to roll back without a prompt, or --dry-run to see the changes."


@click.command(cls=help_format.ClickCommand)
@shared.preset
@shared.deployment
def command(preset: str | None, **given: Any) -> int:
    """Create the network that a preset defines, apply changes to it, or repair it.

    Subsequent runs apply only what has changed. If a run is interrupted, the next run resumes it.

    \b
    Examples:
      bevel-tui deploy my-network.yaml              show the effects, then ask
      bevel-tui deploy my-network.yaml --yes        no prompt
      bevel-tui deploy my-network                   resume a network
      bevel-tui deploy my-network --repair          only undo manual changes
      bevel-tui deploy besu-haproxy --sandbox       rehearse
      bevel-tui deploy besu-haproxy --local         run on this machine, with kind
    """
    return deploy(shared.require_preset(preset), **given)


class DeployArguments(NamedTuple):
    """The options of `bevel-tui deploy` that are not part of `RunOptions`."""

    sandbox: bool
    yes: bool
    output: str
    color: str
    speed: float
    local: bool

    @property
    def needs_consent(self) -> bool:
        """Whether the command must ask for confirmation before it changes clusters."""
        return not (self.sandbox or self.local or self.yes)


def deploy(preset: str, **given: Any) -> int:
    """Deploy a preset and return the exit code. `given` holds the fields of `DeployArguments` and `RunOptions`.

    Raises BevelError for errors that occur before the run starts.
    """
    shrink_tls_buffers()
    options = DeployArguments(*map(given.pop, DeployArguments._fields))
    return run_blocking(_run_deployment(preset, options, api.RunOptions(**given)))


async def _run_deployment(preset: str, options: DeployArguments, given_options: api.RunOptions) -> int:
    from bevel_tui.clusters.local_networks import is_local

    _refuse_conflicting_options(options, given_options)
    network = shared.load_network(preset, decide=False, local=options.local)
    if given_options.repair and shared.get_found_network() is None and not is_local(network):
        network = await read_deployed(network, kubeconfig=given_options.kubeconfig) or network
    preset_file = preset if shared.get_found_network() is None else None
    start_clusters = partial(_start_local_clusters, preset) if is_local(network) and not options.sandbox else None
    code = await deploy_network(network, options, given_options, preset_file, start_clusters)
    return await _run_deployment(preset, options, given_options) if code is None else code


async def deploy_network(
    network: Network,
    options: DeployArguments,
    given_options: api.RunOptions,
    preset_file: str | None = None,
    start_clusters: Callable[[Network, Callable[[AnyEvent], None] | None], Awaitable[Network]] | None = None,
) -> int | None:
    """Confirm, run and summarize a deployment. Raises BevelError.

    Return the exit code, or None if the network has changed since the user confirmed, so that the caller must start over.
    """
    from bevel_tui.plan.build import refuse_invalid_preset

    _require_screens(options)
    refuse_invalid_preset(network)  # fail before starting any cluster, screen or event stream
    for source in (given_options.charts, given_options.gateway_charts):
        _require_chart_source(source)
    # Start the clusters first if a prompt needs them, or if the output is JSONL, which must start with run-started.
    if start_clusters is not None and (options.needs_consent or options.output == "jsonl"):
        network = await start_clusters(network, None)
        start_clusters = None
    run_options = replace(given_options, left_alone=shared.get_left_alone())
    if options.needs_consent:
        run_options = await confirm_effects(
            f"Deploy network {network.name} to {describe_contexts(network)}?",
            network,
            run_options,
            list_notes=lambda: spell_notes(api.plan(network)),
            is_wide=options.output == "wide",
            remedy=_ADD_YES if run_options.restores is None else _ADD_YES_TO_ROLLBACK,
        )
    if options.output == "screen":
        code, view = await _deploy_on_screen(preset_file, network, options, run_options, start_clusters)
    else:
        with cancel_on_signals() as cancel:
            async with _open_clusters(network, options, run_options.kubeconfig) as (network, kubeconfig):
                run_options = replace(run_options, kubeconfig=kubeconfig)
                events = _deploy_in_started_clusters(network, run_options, cancel, start_clusters)
                code, view = await show_run(
                    events, options.output, options.color, network, has_shown_plan=options.needs_consent
                )
    if options.output == "jsonl":  # JSONL output covers exactly one run
        return code
    if needs_new_consent(view):
        return None
    if options.output != "screen" or not is_served():
        _write_result(view, network, preset_file, options, given_options.kubeconfig)
    return code


async def _deploy_on_screen(
    preset_file: str | None,
    network: Network,
    options: DeployArguments,
    run_options: api.RunOptions,
    start_clusters: StartClusters | None,
) -> tuple[int, RunView]:
    """Show the run in the full-screen interface. Simulated clusters keep running until the user exits it.

    Raises BevelError.
    """
    from bevel_tui.cli.common.network_screens import manage_deployed

    appearance = read_appearance()
    from bevel_tui.ui.app import BevelApp
    from bevel_tui.ui.deployment.run_screen import DeployScreen
    from bevel_tui.ui.deployment.session import Deployment

    end_observation()  # the screens are long-lived, so they must not show data cached by the network lookup
    deployment = Deployment(
        network=network,
        options=run_options,
        preset=preset_file,
        clusters=partial(_open_clusters, options=options, kubeconfig=None) if options.sandbox else None,
        start_clusters=start_clusters,
        rehearsal=options.sandbox,
        manage=manage_deployed,
    )
    app = BevelApp(DeployScreen(deployment), **appearance)
    code = await app.run_async()
    view = app.sessions[0].view
    return view.finished.exit_code if view.finished is not None else code or 0, view


async def _deploy_in_started_clusters(
    network: Network, run_options: api.RunOptions, cancel: Cancellation, start_clusters: StartClusters | None
) -> AsyncIterator[AnyEvent]:
    """Start the clusters if necessary, then deploy, yielding the events of both phases."""
    from bevel_tui.views.deployment.preparation import Preparation

    if start_clusters is not None:
        preparation = Preparation(partial(start_clusters, network), cancel)
        async for event in preparation.follow():
            yield event
        network = preparation.result
    async with aclosing(api.deploy(network, run_options, cancel=cancel)) as events:
        async for event in events:
            yield event


async def _start_local_clusters(preset: str, network: Network, emit: Callable[[AnyEvent], None] | None) -> Network:
    """Create or start the local clusters, and return the network to deploy. Raises BevelError.

    If `preset` is a name rather than a file, the user cannot have edited it. In that case, the preset stored in the
    clusters is used, including anything that other commands have added to it.
    """
    from bevel_tui.clusters.local.containers import start_clusters
    from bevel_tui.records.events import Notice

    def warn(text: str) -> None:
        if emit is None:
            TextStream(sys.stderr).line(text)
        else:
            emit(Notice(time=time.time(), level="warning", text=text.removeprefix("warning: ")))

    await start_clusters(network, warn, emit)
    return (await read_deployed(network) if shared.is_name(preset, network) else None) or network


def _require_screens(options: DeployArguments) -> None:
    if options.output == "screen" and not can_show_screens():
        message = "-o screen needs a terminal with a UTF-8 locale."
        raise BevelError(Code.USAGE, message, remedy="Use -o text or -o jsonl.")


def _refuse_conflicting_options(options: DeployArguments, run_options: api.RunOptions) -> None:
    has_changes = run_options.corrections or run_options.set_owner or run_options.forget_clusters
    if run_options.repair and (has_changes or options.sandbox or get_invocation().has_option("--source-ranges")):
        message = "--repair changes no setting, so it cannot be combined with an option that does, or with --sandbox."
        raise BevelError(Code.USAGE, message, remedy="Omit one of the options.")
    if options.local and (options.sandbox or shared.get_context_options()):
        message = "--local creates its own clusters, so it cannot be combined with --sandbox or --context."
        raise BevelError(Code.USAGE, message, remedy="Omit one of the options.")


def _write_result(
    view: RunView, network: Network, preset_file: str | None, options: DeployArguments, kubeconfig: str | None
) -> None:
    from bevel_tui.cli.output import summary
    from bevel_tui.cli.output.choose_renderer import is_plan_in_log, results
    from bevel_tui.views.deployment.next_steps import after, suggest_for_open_items

    steps = after(
        view.finished,
        preset_file,
        kubeconfig=kubeconfig,
        rehearsal=options.sandbox,
        records_missing=bool(view.list_missing_domains()),
        is_change_held=view.is_change_held(),
        checks=view.checks,
        network=None if options.sandbox else network,
    )
    open_steps = suggest_for_open_items(network, preset_file, kubeconfig=kubeconfig, rehearsal=options.sandbox)
    summary.write(
        results(colour=options.color),
        view,
        (*suggest_path_export(), *steps),
        network=network,
        is_wide=options.output in ("wide", "plain"),
        has_shown_plan=options.needs_consent or is_plan_in_log(),
        open_steps=open_steps,
    )


@asynccontextmanager
async def _open_clusters(
    network: Network, options: DeployArguments, kubeconfig: str | None
) -> AsyncIterator[tuple[Network, str | None]]:
    """Yield the Network and kubeconfig to deploy with. With --sandbox, simulated clusters run until the block exits."""
    if not options.sandbox:
        yield network, kubeconfig
        return
    from bevel_tui.sandbox.practice import simulate_clusters

    async with simulate_clusters(network, speed=options.speed) as simulated:
        yield simulated


def _require_chart_source(charts: str | None) -> None:
    """Raise BevelError if a local chart source does not exist, so that the error comes before any cluster request."""
    if not charts:
        return
    from bevel_tui.clusters.helm.chart_sources import parse

    folder = parse(charts).path
    if folder is not None and not expand_home(folder).exists():
        raise BevelError(Code.CHART_MISSING, f"The chart folder or archive {folder} does not exist.")

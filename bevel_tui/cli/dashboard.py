"""`bevel-tui dashboard`: shows and repairs problems in all clusters of a network."""

from __future__ import annotations

import time
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.api.inventory import read_deployed
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.run_settings import read_appearance
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers
from bevel_tui.records.commands import CHECK, DIAGNOSE
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import get_invocation, set_invocation
from bevel_tui.records.remedy import advise

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.plan_diff import Preview
    from bevel_tui.operations.watch.watch import Watching
    from bevel_tui.records.actions import Action
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
    from bevel_tui.ui.wizard.session import Setup


#: Interval between rounds of reachability checks, in seconds.
PROBE = 30.0


@click.command(cls=help_format.ClickCommand)
@options.preset
@options.kubeconfig
@click.option("--readonly", is_flag=True, help="Disable all actions that modify clusters.")
@click.option(
    "--probe",
    type=options.Duration(),
    default=PROBE,
    metavar="TIME",
    help="Interval between rounds of reachability checks. Default: 30s.",
)
@click.option("--no-probe", is_flag=True, help="Run reachability checks only when you press r.")
def command(preset: str | None, kubeconfig: str | None, readonly: bool, probe: float, no_probe: bool) -> int:
    """Watch and repair networks in a full-screen dashboard.

    Without a preset or context, the dashboard shows all networks in your contexts. Nothing changes until you choose an
    action and confirm it.

    \b
    Examples:
      bevel-tui dashboard
      bevel-tui dashboard my-network --readonly
    """
    if not options.can_show_screens():
        raise BevelError(
            Code.USAGE,
            "The dashboard needs a terminal with a UTF-8 locale.",
            remedy=advise("Without a terminal, use ", DIAGNOSE, " or ", CHECK, "."),
        )
    shrink_tls_buffers()
    network = options.load_deployed(preset) if preset is not None else None
    contexts = () if network is not None else options.get_context_options()
    probe_interval = None if no_probe else probe
    namespaces = options.get_namespace_options()
    watching = api.watch(
        networks=[network] if network is not None else [],
        contexts=contexts,
        kubeconfig=kubeconfig,
        probe=probe_interval,
        namespaces=namespaces,
    )
    appearance = read_appearance()
    from bevel_tui.ui.app import BevelApp

    with api.terminal_taken():
        first = build_screen(
            watching,
            kubeconfig=kubeconfig,
            readonly=readonly,
            preset=None if options.get_found_network() else preset,
            network=network.name if network is not None else None,
            probe=probe_interval,
            contexts=contexts,
            namespaces=namespaces,
        )
        return BevelApp(first, **appearance).run() or 0


def build_screen(
    watching: Watching,
    *,
    kubeconfig: str | None = None,
    readonly: bool = False,
    preset: str | None = None,
    network: str | None = None,
    rehearsal: bool = False,
    probe: float | None = PROBE,
    contexts: tuple[str, ...] = (),
    namespaces: tuple[str, ...] = (),
    setup: Setup | None = None,
) -> DashboardScreen:
    """Build the dashboard's first screen.

    `contexts` and `namespaces` limit the search for networks deployed by other tools, which by default covers all
    reachable contexts. `rehearsal` means that the clusters are simulated and stop when this process exits. `preset` is
    the deployed preset, and `network` restricts the dashboard to one network. `setup` is the wizard's state, if the
    dashboard was opened from the wizard.
    """
    from bevel_tui.cli.common.network_screens import create_setup
    from bevel_tui.cli.connect import describe_outdated_nodes, write_files
    from bevel_tui.operations.deploy.inspection.read_running_network import read_deployed_plan
    from bevel_tui.records.effects import ShownEffects
    from bevel_tui.text.display.text_width import wrap
    from bevel_tui.ui.dashboard.cli_callbacks import CliCallbacks
    from bevel_tui.ui.dashboard.overview_screen import DashboardScreen
    from bevel_tui.ui.dashboard.snapshot_source import RepairPreview, SnapshotSource
    from bevel_tui.ui.deployment.run_screen import DeployScreen
    from bevel_tui.ui.deployment.session import Deployment
    from bevel_tui.views.dashboard.change_previews import draw_changes, draw_repair
    from bevel_tui.views.review.change_list import is_blocked
    from bevel_tui.views.review.effects import list_needed_names

    if setup is None:
        setup = create_setup(kubeconfig, preset, rehearsal=rehearsal)
    make_options = partial(setup.make_options, kubeconfig=kubeconfig)

    def retry(action: Action, *, shown: ShownEffects | None = None, check: bool = True) -> None:
        network = source.network(str(action.network))
        if network is not None:
            options = make_options(shown=shown, check=check, repair=action.kind == "repair")
            deployment = Deployment(network=network, options=options, rehearsal=rehearsal, is_stored=True)
            dashboard.app.push_screen(DeployScreen(deployment))

    async def preview(action: Action) -> RepairPreview:
        name = str(action.network)
        network = source.network(name)
        result: Preview | None = None
        failure = "None of the reachable clusters stores the preset, so there is nothing to deploy."
        try:
            deployed = await read_deployed(network, kubeconfig=kubeconfig) if network is not None else None
            if deployed is not None:
                result = await api.preview(deployed, make_options(journal=False, repair=action.kind == "repair"))
        except BevelError as error:
            failure = f"Cannot preview the changes: {error.message}"
        # Another fault would fail the run's checks, and the run would then block that fault's repair.
        skips_checks = source.leaves_other_causes(action)
        # Without a preview, the user has seen no effect, so the run must stop if it has any.
        start = partial(retry, action, shown=result.shown if result else ShownEffects(), check=not skips_checks)
        if result is None:
            return RepairPreview(lambda canvas: wrap(canvas, failure, hang=0), skips_checks, start)
        draw = partial(draw_changes, name, result)
        if action.kind == "repair" and name in source.situations:
            explanation = source.situations[name].explanation
            draw = partial(draw_repair, name, result, explanation, source.list_repaired_causes(action))
        return RepairPreview(draw, skips_checks, start, is_blocked(result) or bool(list_needed_names(result)))

    def watch(network: Network) -> DashboardScreen:
        # Suggested commands must not select the network of the command line, which may be another one.
        set_invocation(get_invocation()._replace(preset="", is_name=False, cluster_kubeconfigs=(), network=""))
        new_watching = api.watch([network], kubeconfig=kubeconfig, probe=probe)
        return build_screen(
            new_watching,
            kubeconfig=kubeconfig,
            readonly=readonly,
            network=network.name,
            probe=probe,
            contexts=contexts,
            namespaces=namespaces,
            setup=setup,
        )

    async def connect(network: Network, folder: Path) -> list[str]:
        plan = await read_deployed_plan(network, kubeconfig) or api.plan(network)
        names, missing = await write_files(network, plan, folder, kubeconfig)
        lines = [f"{', '.join(names)} in {folder}", *(f"Skipped: {reason}" for reason in missing)]
        warning = await describe_outdated_nodes(network, plan, kubeconfig)
        return [*lines, warning] if warning else lines

    async def test_paths(network: Network) -> list[CheckResult]:
        options = make_options(journal=False, vantage="clusters")
        return [event.result async for event in api.check(network, options) if event.type == "check-done"]

    tools = CliCallbacks(
        find=lambda: api.running_networks(contexts, namespaces=namespaces, kubeconfig=kubeconfig),
        watch=watch,
        test_paths=test_paths,
        connect=connect,
        setup=setup,
    )
    source = SnapshotSource(
        watching,
        kubeconfig=kubeconfig,
        readonly=readonly,
        preset=preset,
        network=network,
        is_probing=probe is not None,
        clock=time.time,
    )
    source.preview = preview
    source.read_revisions = partial(api.read_history, kubeconfig=kubeconfig)
    dashboard = DashboardScreen(source, retry=retry, tools=tools)
    return dashboard

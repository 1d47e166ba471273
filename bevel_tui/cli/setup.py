"""`bevel-tui setup`: runs the wizard, either full-screen or as line-by-line prompts."""

from __future__ import annotations

import io
import itertools
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

import click

from bevel_tui import api
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.options import can_show_screens, is_served
from bevel_tui.cli.common.run_settings import read_appearance, read_run_settings
from bevel_tui.clusters.kube.tls_buffers import shrink_tls_buffers
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.invocation import get_invocation, set_invocation

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.operations.watch.watch import Watching
    from bevel_tui.records.events import AnyEvent
    from bevel_tui.ui.app import BevelApp
    from bevel_tui.ui.wizard.session import Hooks, Setup, SimulatedClusters

#: The app's result when the user chooses the demo. It is negative so that it can't be mistaken for an exit code.
_TO_DEMO = -1


@dataclass(frozen=True, slots=True)
class WizardOptions:
    """The options that both wizards take from the command line. `output` is the preset's default path."""

    kubeconfig: str | None = None
    output: Path | None = None
    speed: float = 1.0
    charts: str | None = None
    gateway_charts: str | None = None

    def read_run_settings(self) -> dict[str, Any]:
        """Return the user's settings for all runs, overridden by these options."""
        given = {"charts": self.charts, "gateway_charts": self.gateway_charts}
        return read_run_settings() | {name: value for name, value in given.items() if value}


_NO_OPTIONS = WizardOptions()


@click.command(cls=help_format.ClickCommand)
@click.option(
    "--plain",
    is_flag=True,
    help="Ask one question at a time. With TERM=dumb, choices are numbered and the cursor never moves, which suits screen readers.",
)
@click.option(
    "--file", "-o", "--output", "output", metavar="FILE", type=options.PlaceOrFormat(), help="Preset file to write."
)
@options.kubeconfig
@options.charts
@options.speed
def command(plain: bool, **given: Any) -> int:
    """Open the wizard to choose clusters, a ledger and organizations, then save a preset and deploy it.

    \b
    Examples:
      bevel-tui setup
      bevel-tui setup --plain --file my-network.yaml
    """
    return (ask_questions if plain else run_wizard)(WizardOptions(**given))


def run_wizard(given: WizardOptions = _NO_OPTIONS) -> int:
    """Run the full-screen wizard, falling back to line-by-line prompts if the terminal does not support UTF-8.

    Raises BevelError(usage) if there is no terminal.
    """
    if options.has_terminal() and not can_show_screens():
        click.echo("Full-screen mode needs a UTF-8 locale, such as LANG=C.UTF-8.\nUsing plain prompts instead.")
        return ask_questions(given)
    if not can_show_screens():
        raise BevelError(Code.USAGE, "The wizard needs a terminal.", remedy="bevel-tui setup --plain")
    shrink_tls_buffers()
    app, setup = build_wizard(given)
    with api.terminal_taken():
        code = app.run()
    if code == _TO_DEMO:
        return _run_demo(lambda: run_wizard(given))
    if not is_served():
        _print_result(app, setup)
        _mention_drafts(setup)
    return int(code or 0)


def _mention_drafts(setup: Setup) -> None:
    from bevel_tui.cli.output.text_stream import print_text

    text = setup.describe_kept_drafts()
    if text:
        print_text(text)


def _run_demo(open_wizard: Callable[[], int]) -> int:
    """Run the `demo` command and let it return to the wizard with the same options.

    The command is looked up by name to avoid a circular import.
    """
    root = click.get_current_context().find_root()
    demo = cast("click.Group", root.command).get_command(root, "demo")
    assert demo is not None  # noqa: S101 - it is one of the program's commands
    return int(root.invoke(demo, open_wizard=open_wizard) or 0)


def build_wizard(given: WizardOptions) -> tuple[BevelApp, Setup]:
    """Build the app with its home screen, and the wizard's state. Raises BevelError if the settings are invalid."""
    appearance = read_appearance()
    from bevel_tui.clusters.kube.contexts import kubeconfig_paths
    from bevel_tui.ui.app import BevelApp
    from bevel_tui.ui.wizard.recent_presets import RecentPresets
    from bevel_tui.ui.wizard.session import Setup, has_contexts
    from bevel_tui.ui.wizard.start import StartScreen

    setup = Setup(build_hooks(given.speed), given.kubeconfig, given.output, RecentPresets(), given.read_run_settings())
    paths = kubeconfig_paths(given.kubeconfig)
    has_kubeconfig = has_contexts(paths)
    first = StartScreen(setup, clusters=has_kubeconfig, note="" if has_kubeconfig else _describe_missing(paths[0]))
    return BevelApp(first, **appearance), setup


def _describe_missing(kubeconfig: Path) -> str:
    if kubeconfig.is_relative_to(Path.home()):
        kubeconfig = "~" / kubeconfig.relative_to(Path.home())
    return f"No kubeconfig was found at {kubeconfig}.\nSimulated clusters and clusters on this machine don't need one."


def _print_result(app: BevelApp, setup: Setup) -> None:
    """Print the last run's result, its files and the next commands after the wizard has closed."""
    from bevel_tui.cli.output import summary
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.views.deployment.next_steps import suggest_for_open_items

    last = last_rehearsal = None
    is_repair = False
    for session in app.sessions:
        if session.deployment is None or session.deployment.check:
            continue
        last = session
        is_repair = session.deployment.is_stored
        if session.deployment.rehearsal and session.deployment.preset:
            last_rehearsal = session
    if last is None:
        if setup.saved is not None and setup.saved_now:
            sys.stdout.write(f"Saved {setup.saved}. To deploy it:\n  {setup.command()}\n")
        return
    # A repair has no preset file, but the next steps after a rehearsal need one.
    steps = (last_rehearsal if is_repair and last_rehearsal else last).next_steps()
    open_steps = None
    # after the user has moved on to the dashboard, the items may have been settled there
    if last.deployed is not None and last.deployment is not None and not (last.deployment.rehearsal or last.is_past):
        network, run_options = last.deployed
        preset = str(setup.saved) if setup.saved else None
        open_steps = suggest_for_open_items(network, preset, kubeconfig=run_options.kubeconfig)
    files = [f"Preset  {setup.saved}"] if setup.saved else []
    if last.report and last.view.finished is not None and last.view.finished.exit_code:
        files.append(f"Report  {last.report / 'report.html'}")
    deployed = last.deployment.network if last.deployment else None
    is_rehearsal = last.deployment is not None and last.deployment.rehearsal
    if is_rehearsal:  # from here on, advice cannot use the simulated clusters
        invocation = get_invocation()
        set_invocation(invocation._replace(options=(*invocation.options, ("--sandbox", ""))))
    summary.write(
        results(), last.view, steps, network=deployed, has_shown_plan=True, open_steps=open_steps, files=files
    )
    if is_rehearsal:
        results().line(
            "The simulated clusters are gone. To use real ones, run bevel-tui and select them in the Clusters step."
        )


def build_hooks(speed: float) -> Hooks:
    """Build the callbacks that the wizard uses to simulate clusters, deploy and watch.

    `speed` scales simulated time.
    """
    from bevel_tui.ui.wizard.session import Hooks

    turns = itertools.count()

    async def sandbox(contexts: list[str]) -> SimulatedClusters:
        from bevel_tui.sandbox.process import start

        return await start(contexts, speed=speed)

    def deploy(app: Any, network: Network, setup: Setup) -> None:
        from bevel_tui.cli.common.network_screens import manage_deployed
        from bevel_tui.ui.deployment.run_screen import DeployScreen
        from bevel_tui.ui.deployment.session import Deployment, Session

        # Capture these now, because the wizard may have switched clusters by the time the user returns to this run.
        rehearsal = setup.simulated is not None
        kubeconfig = setup.kubeconfig

        def show_dashboard(app: Any, shown: Network | None = network) -> None:
            setup.use_sandbox(rehearsal)
            dashboard(app, setup, shown)

        async def manage(app: Any, session: Session, verb: str) -> None:
            setup.use_sandbox(rehearsal)
            await manage_deployed(app, session, verb, setup)

        async def practise(app: Any) -> None:
            from bevel_tui.sandbox.practice import break_something

            if kubeconfig is not None:
                await break_something(kubeconfig, next(turns))
                show_dashboard(app, None)  # the fault may be in any network
                app.notify(
                    "The cause appears in the dashboard within a few seconds. You can then press a to repair the fault.",
                    title="A fault was injected",
                    timeout=12,
                )

        async def start_local(network: Network, emit: Callable[[AnyEvent], None]) -> Network:
            from bevel_tui.clusters.local.containers import start_clusters
            from bevel_tui.clusters.local.preset import use_local_clusters

            network = use_local_clusters(network)
            await start_clusters(network, lambda text: app.notify(text, timeout=60), emit)
            return network

        run = Deployment(
            start_clusters=start_local if setup.is_local else None,
            network=setup.adapt_network(network),
            options=setup.make_confirmed_options(),
            preset=str(setup.saved) if setup.saved is not None else None,
            rehearsal=rehearsal,
            practise=practise if rehearsal else None,
            watch=show_dashboard,
            manage=manage,
        )
        app.push_screen(DeployScreen(run))

    def watch(kubeconfig: str | None) -> Watching:
        from bevel_tui.cli.dashboard import PROBE

        return api.watch(kubeconfig=kubeconfig, probe=PROBE)

    def dashboard(app: Any, setup: Setup, network: Network | None) -> None:
        from bevel_tui.cli.dashboard import build_screen

        rehearsal = setup.simulated is not None
        preset = str(setup.saved) if rehearsal and setup.saved is not None else None
        name = network.name if network is not None else None
        screen = build_screen(
            watch(setup.kubeconfig),
            kubeconfig=setup.kubeconfig,
            preset=preset,
            network=name,
            rehearsal=rehearsal,
            setup=setup,
        )
        app.push_screen(screen)

    return Hooks(sandbox=sandbox, deploy=deploy, dashboard=dashboard, watch=watch, demo=lambda app: app.exit(_TO_DEMO))


def ask_questions(given: WizardOptions) -> int:
    """Run the wizard as line-by-line prompts, then deploy if the user chooses to.

    Raises BevelError or KeyboardInterrupt.
    """
    if not (sys.stdin.isatty() and sys.stdout.isatty()):
        raise BevelError(
            Code.USAGE,
            "The prompts need a terminal.",
            remedy="Write a preset instead. To start from an example: bevel-tui presets show besu-haproxy",
        )
    from bevel_tui.ui.wizard.plain_wizard import TerminalPrompts, run
    from bevel_tui.ui.wizard.recent_presets import RecentPresets
    from bevel_tui.ui.wizard.session import Setup

    setup: Setup = Setup(
        kubeconfig=given.kubeconfig, output=given.output, recent=RecentPresets(), run_settings=given.read_run_settings()
    )
    for stream in (sys.stdin, sys.stdout):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="replace")
    prompts = TerminalPrompts()
    if can_show_screens():
        from bevel_tui.ui.wizard.menu_prompts import MenuPrompts

        prompts = MenuPrompts()
    outcome = run(setup, prompts, sandbox=True)
    if outcome.way != "deploy" or outcome.path is None:
        return ExitCode.OK
    from bevel_tui.cli.deploy import deploy

    return deploy(
        str(outcome.path),
        sandbox=outcome.sandbox,
        local=setup.is_local,
        kubeconfig=setup.kubeconfig,
        yes=False,  # simulated clusters need no confirmation
        output="plain",
        color="never",
        speed=given.speed,
        **setup.run_settings,
    )

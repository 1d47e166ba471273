"""Options that several commands share. It also tests whether a full screen can be shown."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, TypeVar

import click
from click.shell_completion import CompletionItem

from bevel_tui.records.errors import Code
from bevel_tui.records.text.shell import quoted

if TYPE_CHECKING:
    from bevel_tui.cli.common.deployed_network import DeployedNetwork
    from bevel_tui.network.model import Network


Command = TypeVar("Command", bound=Callable[..., object])


class Duration(click.ParamType):  # type: ignore[type-arg]
    """Seconds, or a Go duration: 90, 90s, 10m, 1h30m."""

    name = "duration"
    _units = {"h": 3600.0, "m": 60.0, "s": 1.0, "": 1.0}  # noqa: RUF012 - never changed

    def convert(self, value: str | float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Convert to seconds. Raises click's usage error."""
        if isinstance(value, int | float):
            return float(value)
        parts = re.findall(r"(\d+(?:\.\d+)?)([hms]?)", value)
        seconds = sum(float(number) * self._units[unit] for number, unit in parts)
        if "".join(number + unit for number, unit in parts) != value or not seconds:
            self.fail(f"{value!r} is not a valid duration; use a value such as 90s, 10m or 1h30m", param, ctx)
        return seconds


class Period(click.ParamType):  # type: ignore[type-arg]
    """A number of days, weeks or hours: 90d, 12w, 36h. A number alone is days."""

    name = "period"
    _units = {"": 86400.0, "d": 86400.0, "w": 604800.0, "h": 3600.0}  # noqa: RUF012 - never changed

    def convert(self, value: str | float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Convert to seconds. Raises click's usage error."""
        if isinstance(value, int | float):
            return float(value)
        match = re.fullmatch(r"(\d{1,6})([dwh]?)", value.strip())
        if match is None:
            self.fail(f"{value!r} is not a valid period; use a value such as 90d, 12w or 36h", param, ctx)
        return float(match[1]) * self._units[match[2]]


#: formats that `-o` has in some command
_FORMATS = frozenset({"text", "wide", "json", "jsonl", "yaml", "md", "html"})
_FORMAT = "format"


class PlaceOrFormat(click.Path):
    """The value of `-o` in commands that write files: one of their formats, for standard output, or a path.

    `-o` means a format in every command. The path is what it meant here at first, and still works; `--file` and
    `--folder` are its names now. `chosen_format` returns the format.
    """

    def __init__(self, *formats: str, flag: str = "--file", file_okay: bool = True) -> None:
        super().__init__(path_type=Path, dir_okay=flag != "--file", file_okay=file_okay)
        self._formats = formats
        self._flag = flag

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """A path; None for a format. Raises click's usage error for a format that the command lacks."""
        if value in self._formats and ctx is not None:
            ctx.meta[_FORMAT] = value
            return None
        if value in _FORMATS:
            other_formats = f" Formats: {', '.join(self._formats)}." if self._formats else ""
            self.fail(
                f"{value!r} is not a valid format for this command.{other_formats} To specify a path, use {self._flag} ./{value}"
            )
        return super().convert(value, param, ctx)


def chosen_format() -> str | None:
    """The format that `-o` named, in commands whose `-o` is a `PlaceOrFormat`."""
    chosen: str | None = click.get_current_context().meta.get(_FORMAT)
    return chosen


#: `--as`, `--context`, `--namespace` and `--domain` are kept here until `load_network` uses them
_OWN = "own"
_CONTEXTS = "contexts"
_NAMESPACES = "namespaces"
_DOMAINS = "domains"
#: seconds for a whole run without --timeout
RUN_BUDGET = 3600.0
#: the network that was found in the clusters is kept here
_FOUND = "found"
#: the result of `get_left_alone` is kept here
_LEFT_ALONE = "left alone"
_NAME = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?")


def options(*declared: Callable[[Command], Command]) -> Callable[[Command], Command]:
    """Several options as one decorator, listed in this order."""

    def apply(command: Command) -> Command:
        for option in reversed(declared):
            command = option(command)
        return command

    return apply


def complete_preset(ctx: click.Context, parameter: click.Parameter, incomplete: str) -> list[CompletionItem]:
    """Completions for a shell: shipped presets that match, else files."""
    from bevel_tui.network import shipped

    names = [CompletionItem(name) for name in shipped.names() if name.startswith(incomplete)]
    return names or [CompletionItem(incomplete, type="file")]


def _keep_values(ctx: click.Context, parameter: click.Parameter, values: tuple[str, ...]) -> None:
    ctx.meta[str(parameter.name)] = values


_kept_option = partial(click.option, multiple=True, expose_value=False, callback=_keep_values)
only_preset = click.option(
    "--preset",
    metavar="FILE",
    shell_complete=complete_preset,
    help="Preset file, or the name of a shipped preset or of a deployed network.",
)
preset = options(
    only_preset,
    _kept_option(
        "--as",
        _OWN,
        metavar="ORG",
        help="An organization that you operate. Repeatable. Default: the organizations that the preset marks as managed.",
    ),
    _kept_option(
        "--context",
        _CONTEXTS,
        metavar="[CLUSTER=]CONTEXT",
        help="The kubeconfig context to use for a cluster in the preset. Repeatable.",
    ),
    _kept_option(
        "-n",
        "--namespace",
        _NAMESPACES,
        metavar="NAMESPACE",
        help="Like --as, but selects the organizations in this namespace. Repeatable.",
    ),
    _kept_option(
        "--domain",
        _DOMAINS,
        metavar="[CLUSTER=]DOMAIN",
        help="Domain for a cluster in the preset. Repeatable. If you specify `auto`, every cluster "
        "without a custom domain uses host names derived from its gateway's address.",
    ),
)
kubeconfig = click.option(
    "--kubeconfig",
    metavar="PATH",
    envvar="BEVEL_TUI_KUBECONFIG",
    help="Path to the kubeconfig file. By default, the files listed in $KUBECONFIG are merged.",
)
snapshot = click.option(
    "--snapshot",
    "file",
    metavar="FILE",
    type=click.Path(path_type=Path),
    help="Read this saved snapshot instead of the clusters.",
)
charts = options(
    click.option(
        "--charts",
        metavar="PATH|URL",
        envvar="BEVEL_TUI_CHARTS",
        help="Source of the ledger charts: a Bevel checkout, a .tar.gz file or URL, a Helm repository, or an oci:// URL. Default: Bevel v1.3.0.",
    ),
    click.option(
        "--gateway-charts",
        metavar="PATH|URL",
        envvar="BEVEL_TUI_GATEWAY_CHARTS",
        help="Source of the gateway charts. Accepts the same values as --charts.",
    ),
)
allow = click.option(
    "--allow-destructive",
    metavar="NAME",
    multiple=True,
    help=(
        "Allow a destructive change. The error message gives NAME, such as an organization, `genesis` or `version`. Repeatable."
    ),
)
forget = click.option(
    "--forget-cluster",
    "forget_clusters",
    metavar="NAME",
    multiple=True,
    help=(
        "A cluster that no longer exists and has been removed from the preset. bevel-tui does not connect to it. Repeatable."
    ),
)
corrections = click.option(
    "--corrections", is_flag=True, help="Also apply this version's fixes (corrections) to a running network."
)
timeout = click.option(
    "--timeout",
    type=Duration(),
    metavar="TIME",
    envvar="BEVEL_TUI_TIMEOUT",
    callback=lambda _ctx, _parameter, seconds: seconds or RUN_BUDGET,
    help="Time limit for the whole run, such as 45m.",
)
preset_file = click.option(
    "--file",
    "-o",
    "--output",
    "output",
    type=PlaceOrFormat("yaml", "json"),
    metavar="FILE",
    help="Preset file to write. Default: standard output, as with `-o yaml` or `-o json`.",
)
vault = click.option(
    "--vault",
    metavar="URL",
    help="HashiCorp Vault address to use from this machine, or `none` to skip Vault. Default: vault.address in the preset.",
)
yes = click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
color = click.option(
    "--color",
    type=click.Choice(["auto", "always", "never"]),
    envvar="BEVEL_TUI_COLOR",
    default="auto",
    show_default=True,
)
speed = click.option(
    "--speed", type=click.FloatRange(0.1, 1000), default=1.0, show_default=True, help="Speed of simulated time."
)


def output(*formats: str, text: str | None = None) -> Callable[[Command], Command]:
    """The option `-o`, with `text` as its help. The first format is the default."""
    return click.option("-o", "--output", type=click.Choice(formats), default=formats[0], show_default=True, help=text)


#: the options of a deployment, except `preset`
deployment = options(
    click.option("--sandbox", is_flag=True, help="Rehearse on simulated clusters on this machine."),
    click.option(
        "--local",
        is_flag=True,
        help="Create or start kind clusters on this machine, and deploy to them without a prompt.",
    ),
    kubeconfig,
    charts,
    timeout,
    allow,
    forget,
    corrections,
    yes,
    output(
        *("text", "plain", "jsonl", "screen"),
        text="plain: one line per event; jsonl: one JSON object per event; screen: the full-screen interface.",
    ),
    color,
    speed,
)


def look_up_network(name: str | None, *, prefers_deployed: bool = False) -> None:
    """Find the deployed network of this name (None: the only one) for `load_network`. Call it outside an event loop.

    The name of a file or of a shipped preset is left to `load_network`, unless `prefers_deployed` and a network has that name.
    Raises BevelError.
    """
    ctx = click.get_current_context()
    if ctx.params.get("sandbox") or ctx.params.get("local") or (name is not None and not _NAME.fullmatch(name)):
        return
    from bevel_tui.network import shipped

    is_preset = name is not None and (Path(name).is_file() or name in shipped.names())
    if is_preset and (not prefers_deployed or _read_named(_DOMAINS)):
        return
    from bevel_tui.cli.common.deployed_network import NotDeployedError, find_deployed_network, refuse_unknown_name

    kubeconfig = ctx.params.get("kubeconfig")
    try:
        deployed = find_deployed_network(name, named_contexts(), kubeconfig)
    except NotDeployedError as error:
        if name is None:
            raise
        if _find_local_copy(name) is not None or is_preset:
            return
        if error.code != Code.CLUSTER_UNREACHABLE:
            refuse_unknown_name(name, named_contexts(), kubeconfig)
        elif prefers_deployed:
            raise
        return  # `load_network` reports a preset that does not exist
    _accept_network(ctx, deployed)


def _accept_network(ctx: click.Context, deployed: DeployedNetwork) -> None:
    """Keep the network for `load_network`, and tell the user what was found. Raises BevelError."""
    from bevel_tui.cli.common.deployed_network import describe_unfinished, refuse_uncertain_network

    if _read_named(_DOMAINS):
        raise click.UsageError("--domain needs a preset file.")
    found = deployed.found
    has_operator = bool(_read_named(_OWN) or named_namespaces())
    if ctx.info_name == "backup" and ctx.params["volumes"] == "none" and found.has_several_operators():
        # it only reads, so it saves all that was deployed to the clusters that this machine reaches
        deployed = deployed.with_all_operated()
        has_operator = True
    ctx.meta[_FOUND] = deployed
    if "yes" in ctx.params:  # the command changes clusters
        refuse_uncertain_network(deployed, ctx.params.get("kubeconfig"), has_operator=has_operator)
        state = "running" if found.state == "running" else "stopped"
        _write_note(f"Found the {state} network {found.name} in context {', '.join(found.contexts)}.")
        if ctx.info_name == "deploy" and (unfinished := describe_unfinished(deployed)):
            _write_note(unfinished)
    if found.state == "unrecorded":
        _write_note(
            "The clusters store only the preset of its first deployment. If you have changed it since, specify your file."
        )


def _may_use_local(name: str) -> bool:
    """Whether the network has local clusters, and the command line leads to no others. Raises BevelError."""
    from bevel_tui.clusters.local_networks import find_by_context, read_local_network

    ctx = click.get_current_context()
    return (
        not ctx.params.get("sandbox")
        and read_local_network(name) is not None
        and ctx.get_parameter_source("kubeconfig") is not click.core.ParameterSource.COMMANDLINE
        and all(find_by_context(context.rpartition("=")[2]) for context in named_contexts())
    )


def _find_local_copy(name: str) -> str | None:
    """The copy of the preset of a local network, for a name that no file has. Raises BevelError."""
    from bevel_tui.clusters.local_networks import locate_preset

    return str(locate_preset(name)) if _may_use_local(name) and not Path(name).is_file() else None


def _choose_clusters(network: Network, *, local: bool) -> Network:
    """The network in its local clusters, if the command means those. Raises BevelError."""
    from bevel_tui.clusters.local_networks import is_local

    ctx = click.get_current_context()
    if not (local or is_local(network) or (not _describes_preset(ctx) and _may_use_local(network.name))):
        return network
    from bevel_tui.clusters.local.preset import has_other_clusters, use_local_clusters

    if has_other_clusters(network, ctx.params.get("kubeconfig")):
        if not local:
            return network
        # the commands that are proposed afterwards must not lead to the preset's own clusters
        clusters = use_local_clusters(network).clusters
        ctx.meta[_CONTEXTS] = tuple(f"{cluster.name}={cluster.context}" for cluster in clusters)
    elif not (local or is_local(network)):
        _write_note(f"The preset's contexts do not exist, so this command uses the local clusters of {network.name}.")
    return use_local_clusters(network)


def _describes_preset(ctx: click.Context) -> bool:
    """Whether the command reads no cluster."""
    if ctx.info_name == "plan":
        return not (ctx.params["diff"] or ctx.params["exit_code"])
    return ctx.info_name in ("export", "images")


def is_name(preset: str, network: Network) -> bool:
    """Whether `preset` is the name of the network or of a shipped preset, and so cannot have edits."""
    from bevel_tui.network import shipped

    return preset.removesuffix(".yaml") in (network.name, *shipped.names()) and not Path(preset).is_file()


def get_found_network() -> DeployedNetwork | None:
    """The result of `look_up_network`. None if the command has a preset."""
    found: DeployedNetwork | None = click.get_current_context().meta.get(_FOUND)
    return found


def require_preset(preset: str | None) -> str:
    """The preset or, without one, the name of the only network in the clusters. Raises BevelError and click.UsageError."""
    if preset is not None:
        return preset
    look_up_network(None)
    deployed = get_found_network()
    if deployed is None:
        raise click.UsageError("--preset is missing: specify a file or a shipped preset.")
    return deployed.network.name


def load_network(preset: str | None, *, decide: bool = True, local: bool = False) -> Network:
    """The Network of the current command: its preset, or that of the network that was found (None: the only one), with `--as`,
    `-n`, `--context` and `--domain` applied. It is in its local clusters with `local`, or if those are the only ones that exist.

    With `decide`, domains `auto` and example domains are replaced by those that a deployment has decided. For this, clusters
    are read. Commands that plan or deploy do it themselves. Raises BevelError.
    """
    from bevel_tui import api
    from bevel_tui.cli.output.text_stream import TextStream
    from bevel_tui.clusters.local_networks import is_local
    from bevel_tui.network import shipped
    from bevel_tui.network.ownership import organizations_in

    preset = require_preset(preset)
    own = _read_named(_OWN)
    deployed = get_found_network()
    kubeconfig = click.get_current_context().params.get("kubeconfig")
    if deployed is not None:
        network = _choose_organizations(deployed, {*own, *organizations_in(deployed.network, named_namespaces())})
        if is_local(network):
            network = _choose_clusters(network, local=False)
        TextStream.preset_option = network.name + repeat_options(kubeconfig)
        return network
    source = preset if preset in shipped.names() else _find_local_copy(preset) or preset
    network = api.load(source, own, named_contexts(), named_namespaces(), _read_named(_DOMAINS))
    network = _choose_clusters(network, local=local)
    TextStream.preset_option = f"--preset {quoted(preset)}{repeat_options(kubeconfig)}"
    return _decide_domains(network, kubeconfig) if decide else network


def _decide_domains(network: Network, kubeconfig: str | None) -> Network:
    from bevel_tui.network.recorded_domains import has_example_domains

    if not (network.has_undecided_domains or has_example_domains(network)):
        return network
    import asyncio

    from bevel_tui.operations.deploy.read_running_network import read_decided_network

    return asyncio.run(read_decided_network(network, kubeconfig))


def _choose_organizations(deployed: DeployedNetwork, chosen: set[str]) -> Network:
    """The stored network for `--as` and `-n`, which hold for one command.

    A deployment stores its preset and needs what the other organizations publish. So it keeps those that this operator
    also runs, and only leaves them alone.
    """
    from bevel_tui.cli.common.deployed_network import list_operated
    from bevel_tui.network.ownership import managed_organizations, seen_by

    ctx = click.get_current_context()
    network = seen_by(deployed.network, chosen)
    operated = list_operated(deployed.found).intersection(managed_organizations(deployed.network))
    is_deployment = ctx.info_name in ("deploy", "close") or ctx.params.get("diff") or ctx.params.get("exit_code")
    if not is_deployment or not chosen or not chosen < operated:
        return network
    ctx.meta[_LEFT_ALONE] = tuple(sorted(operated - chosen))
    return seen_by(deployed.network, operated)


def get_left_alone() -> tuple[str, ...]:
    """The value of `RunOptions.left_alone` for the network that `load_network` has returned."""
    left_alone: tuple[str, ...] = click.get_current_context().meta.get(_LEFT_ALONE, ())
    return left_alone


def load_deployed(preset: str | None, *, decide: bool = True) -> Network:
    """The Network of a command that does not deploy: as its clusters store it, if they do. A preset then only says which
    network is meant, and how to reach it. Otherwise as `load_network`. Raises BevelError."""
    network = load_network(preset, decide=False)
    if get_found_network() is not None:
        return network
    import asyncio

    from bevel_tui.api.inventory import read_deployed
    from bevel_tui.network.context_option import has_edits

    kubeconfig = click.get_current_context().params.get("kubeconfig")
    deployed = asyncio.run(read_deployed(network, kubeconfig=kubeconfig))
    if deployed is not None and has_edits(network, deployed):
        _write_note(f"{preset} differs from the deployed preset. This command uses the deployed one.")
        _write_note("To see the difference: bevel-tui plan --preset FILE --diff")
    if decide and (deployed is None or deployed.has_undecided_domains):
        return _decide_domains(deployed or network, kubeconfig)
    return deployed or network


def choose_scope(
    snapshot_file: Path | None, preset: str | None
) -> tuple[list[Network], tuple[str, ...], tuple[str, ...]]:
    """The networks, contexts and namespaces of a command that reads clusters or a snapshot. Raises BevelError and click.UsageError."""
    contexts = named_contexts()
    namespaces = named_namespaces()
    if snapshot_file is not None and (preset or contexts or namespaces):
        raise click.UsageError("--snapshot does not use a cluster: omit --preset, --context and -n.")
    if preset is None or snapshot_file is not None:
        return [], contexts, namespaces
    return [load_deployed(preset)], (), namespaces  # --context has chosen the contexts of its clusters


def _write_note(text: str) -> None:
    from bevel_tui.cli.output.text_stream import TextStream

    TextStream(sys.stderr).line(f"note: {text}")


def repeat_options(kubeconfig: str | None = None, *, with_own: bool = True) -> str:
    """The `--as`, `--context`, `-n` and `--domain` options of the current command and a `kubeconfig`, to repeat after the preset."""
    flags = [
        ("--as", _read_named(_OWN) if with_own else ()),
        ("--context", named_contexts()),
        ("-n", named_namespaces()),
        ("--domain", _read_named(_DOMAINS)),
        ("--kubeconfig", [kubeconfig] if kubeconfig else []),
    ]
    return "".join(f" {flag} {quoted(value)}" for flag, values in flags for value in values)


def named_contexts() -> tuple[str, ...]:
    """The contexts of the current command. Without a preset, networks are searched in them."""
    return _read_named(_CONTEXTS)


def named_namespaces() -> tuple[str, ...]:
    """The namespaces of the current command. Without a preset, networks are searched in them."""
    return _read_named(_NAMESPACES)


def _read_named(key: str) -> tuple[str, ...]:
    return tuple(click.get_current_context().meta.get(key, ()))


def is_served() -> bool:
    """Whether `textual serve` runs this program, over pipes."""
    return bool(os.environ.get("TEXTUAL_DRIVER"))


def has_terminal() -> bool:
    """Whether the program can ask questions and move the cursor."""
    return sys.stdin.isatty() and sys.stdout.isatty() and os.environ.get("TERM", "") not in ("", "dumb")


def shows_screens() -> bool:
    """Whether a full screen can be shown. Its frames and signs need UTF-8."""
    return is_served() or (has_terminal() and sys.stdout.encoding.lower() in ("utf-8", "utf8"))

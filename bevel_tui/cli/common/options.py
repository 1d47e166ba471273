"""Define the options that commands share, load the network they select, and detect the terminal's capabilities."""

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

from bevel_tui.cli.common.record_invocation import record_invocation
from bevel_tui.records.commands import ANY_PRESET, bevel_tui_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import get_invocation, set_invocation
from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.cli.common.deployed_network import DeployedNetwork
    from bevel_tui.network.model import Network


Command = TypeVar("Command", bound=Callable[..., object])


class Duration(click.ParamType):  # type: ignore[type-arg]
    """A duration, given in seconds or in Go syntax: 90, 90s, 10m, 1h30m."""

    name = "duration"
    _units = {"h": 3600.0, "m": 60.0, "s": 1.0, "": 1.0}  # noqa: RUF012 - never changed

    def convert(self, value: str | float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Convert the duration to seconds, or raise a usage error."""
        if isinstance(value, int | float):
            return float(value)
        parts = re.findall(r"(\d+(?:\.\d+)?)([hms]?)", value)
        seconds = sum(float(number) * self._units[unit] for number, unit in parts)
        if "".join(number + unit for number, unit in parts) != value or not seconds:
            self.fail(f"{value!r} is not a valid duration; use a value such as 90s, 10m or 1h30m", param, ctx)
        return seconds


class Period(click.ParamType):  # type: ignore[type-arg]
    """A period in days, weeks or hours: 90d, 12w, 36h. A bare number means days."""

    name = "period"
    _units = {"": 86400.0, "d": 86400.0, "w": 604800.0, "h": 3600.0}  # noqa: RUF012 - never changed

    def convert(self, value: str | float, param: click.Parameter | None, ctx: click.Context | None) -> float:
        """Convert the period to seconds, or raise a usage error."""
        if isinstance(value, int | float):
            return float(value)
        match = re.fullmatch(r"(\d{1,6})([dwh]?)", value.strip())
        if match is None:
            self.fail(f"{value!r} is not a valid period; use a value such as 90d, 12w or 36h", param, ctx)
        return float(match[1]) * self._units[match[2]]


#: Every format that `-o` accepts in at least one command.
_FORMATS = frozenset({"text", "wide", "json", "jsonl", "yaml", "md", "html"})
_FORMAT = "format"


class PlaceOrFormat(click.Path):
    """The type of `-o` in commands that write files. It accepts either a format (for stdout) or a path.

    `-o` is meant to select a format, as it does in all other commands. Paths are accepted for backward compatibility,
    but `--file` and `--folder` are preferred. Use `chosen_format` to get the format.
    """

    def __init__(self, *formats: str, flag: str = "--file", file_okay: bool = True) -> None:
        super().__init__(path_type=Path, dir_okay=flag != "--file", file_okay=file_okay)
        self._formats = formats
        self._flag = flag

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Return the path, or None if the value is a format. Raise a usage error for an unsupported format."""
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
    """Return the format selected with `-o`, in commands where `-o` is a `PlaceOrFormat`."""
    chosen: str | None = click.get_current_context().meta.get(_FORMAT)
    return chosen


#: Keys in `ctx.meta` that hold `--as`, `--context`, `--namespace`, `--domain` and `--source-ranges` for `load_network`.
_OWN = "own"
_CONTEXTS = "contexts"
_NAMESPACES = "namespaces"
_DOMAINS = "domains"
_SOURCE_RANGES = "source_ranges"
#: Key in `ctx.meta` for the network found in the clusters.
_FOUND = "found"
#: Key in `ctx.meta` for the result of `get_left_alone`.
_LEFT_ALONE = "left alone"
_NAME = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?")


def options(*declared: Callable[[Command], Command]) -> Callable[[Command], Command]:
    """Combine several options into one decorator, preserving their order."""

    def apply(command: Command) -> Command:
        for option in reversed(declared):
            command = option(command)
        return command

    return apply


def complete_preset(ctx: click.Context, parameter: click.Parameter, incomplete: str) -> list[CompletionItem]:
    """Return shell completions for matching shipped presets, falling back to file names."""
    from bevel_tui.network import shipped

    names = [CompletionItem(name) for name in shipped.names() if name.startswith(incomplete)]
    return names or [CompletionItem(incomplete, type="file")]


def _store_values(ctx: click.Context, parameter: click.Parameter, values: tuple[str, ...]) -> None:
    ctx.meta[str(parameter.name)] = values


_stored_option = partial(click.option, multiple=True, expose_value=False, callback=_store_values)


def _choose_single_preset(_ctx: click.Context, _parameter: click.Parameter, presets: tuple[str, ...]) -> str | None:
    if len(set(presets)) > 1:
        raise click.UsageError(
            "--preset can only be given once, because presets are not merged. For several environments, use "
            "--context and --domain (see docs/production.md#environments)."
        )
    return presets[0] if presets else None


only_preset = click.option(
    "--preset",
    metavar="FILE",
    multiple=True,
    callback=_choose_single_preset,
    shell_complete=complete_preset,
    help="Preset file, or the name of a shipped preset or of a deployed network.",
)
preset = options(
    only_preset,
    _stored_option(
        "--as",
        _OWN,
        metavar="ORG",
        help="An organization to act for. Repeatable. Default: the organizations that the preset marks as managed.",
    ),
    _stored_option(
        "--context",
        _CONTEXTS,
        metavar="[CLUSTER=]CONTEXT",
        help="The kubeconfig context to use for a cluster in the preset. Repeatable.",
    ),
    _stored_option(
        "-n",
        "--namespace",
        _NAMESPACES,
        metavar="NAMESPACE",
        help="Like --as, but selects the organizations in this namespace. Repeatable.",
    ),
    _stored_option(
        "--domain",
        _DOMAINS,
        metavar="[CLUSTER=]DOMAIN",
        help="Domain for a cluster in the preset. Repeatable. If you specify `auto`, every cluster "
        "without a custom domain uses hostnames derived from its gateway's address.",
    ),
)
source_ranges = _stored_option(
    "--source-ranges",
    _SOURCE_RANGES,
    metavar="CIDR,...",
    help="The addresses that may connect to the gateways, instead of exposure.source_ranges. A deployed network keeps them.",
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
        "Allow a destructive change. The error message shows the NAME to use, such as an organization, `genesis` or `version`. Repeatable."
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
set_owner = click.option(
    "--set-owner",
    is_flag=True,
    help="Record that you operate exactly the selected organizations (see --as), to take some over or hand them over.",
)
corrections = click.option(
    "--corrections", is_flag=True, help="Also apply this version's fixes (corrections) to a running network."
)
repair = click.option(
    "--repair", is_flag=True, help="Only undo manual changes and recreate what is missing. Apply no edit or correction."
)


def _choose_timeout(_ctx: click.Context, _parameter: click.Parameter, seconds: float | None) -> float:
    from bevel_tui.clusters.options import DEFAULT_TIMEOUT  # imported lazily: --help doesn't need it

    return seconds or DEFAULT_TIMEOUT


timeout = click.option(
    "--timeout",
    type=Duration(),
    metavar="TIME",
    envvar="BEVEL_TUI_TIMEOUT",
    callback=_choose_timeout,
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
    """Return an `-o` option with `text` as its help. The first format is the default."""
    return click.option("-o", "--output", type=click.Choice(formats), default=formats[0], show_default=True, help=text)


ignore_links = click.option(
    "--ignore-links", is_flag=True, help="Install new nodes even if a link between clusters is blocked."
)
wait = click.option(
    "--wait/--no-wait",
    "waits_for_others",
    default=None,
    callback=lambda _ctx, _parameter, is_chosen: has_terminal() if is_chosen is None else is_chosen,
    help="Wait for other operators, or exit with 8 when your part is done. Default: wait only in a terminal.",
)
run_output = output(
    *("text", "wide", "plain", "jsonl", "screen"),
    text="wide: every step, address, check and warning; "
    "plain: the same, as one line per event; jsonl: one JSON object per event; screen: the full-screen interface.",
)
#: All deployment options except `preset`.
deployment = options(
    click.option("--sandbox", is_flag=True, help="Rehearse on simulated clusters on this machine."),
    click.option(
        "--local",
        is_flag=True,
        help="Create or start kind clusters on this machine, and deploy to them without a prompt.",
    ),
    kubeconfig,
    source_ranges,
    charts,
    timeout,
    allow,
    forget,
    set_owner,
    corrections,
    repair,
    ignore_links,
    wait,
    yes,
    run_output,
    color,
    speed,
)


def look_up_network(name: str | None, *, prefers_deployed: bool = False) -> None:
    """Find the deployed network called `name` (or the only one, if None) and store it for `load_network`.

    If the name matches a file or a shipped preset, `load_network` loads that instead, unless `prefers_deployed` is set
    and a deployed network has the same name. Call this outside an event loop. Raises BevelError.
    """
    ctx = click.get_current_context()
    if ctx.params.get("sandbox") or ctx.params.get("local") or (name is not None and not _NAME.fullmatch(name)):
        return
    from bevel_tui.network import shipped

    is_preset = name is not None and (Path(name).is_file() or name in shipped.names())
    if is_preset and (not prefers_deployed or _get_option_values(_DOMAINS)):
        return
    from bevel_tui.cli.common.deployed_network import (
        KubeconfigUnusableError,
        NotDeployedError,
        explain_failed_search,
        find_deployed_network,
        refuse_unknown_name,
    )

    kubeconfig = ctx.params.get("kubeconfig")
    try:
        accepts_retired = ctx.info_name == "backup"
        is_quick = name is not None and ctx.info_name in ("status", "diagnose", "dashboard")
        deployed = find_deployed_network(
            name, get_context_options(), kubeconfig, accepts_retired=accepts_retired, is_quick=is_quick
        )
    except NotDeployedError as error:
        if name is None:
            raise
        if _find_local_copy(name) is not None or is_preset:
            return
        if isinstance(error, KubeconfigUnusableError) and prefers_deployed:
            raise explain_failed_search(name, error) from None
        if error.code != Code.CLUSTER_UNREACHABLE:
            refuse_unknown_name(name, get_context_options(), kubeconfig)
        elif prefers_deployed:
            raise
        return  # `load_network` reports a preset that does not exist
    _accept_network(ctx, deployed)


def _is_backup_without_stops(ctx: click.Context) -> bool:
    volumes = ctx.params["volumes"]
    return volumes == "none" or (volumes is None and not (sys.stdin.isatty() and sys.stderr.isatty()))


def _accept_network(ctx: click.Context, deployed: DeployedNetwork) -> None:
    """Store the network for `load_network`, and tell the user what was found. Raises BevelError."""
    from bevel_tui.cli.common.deployed_network import describe_unfinished, require_complete_records

    if _get_option_values(_DOMAINS):
        raise click.UsageError("--domain requires a preset file.")
    found = deployed.found
    has_operator = bool(_get_option_values(_OWN) or get_namespace_options())
    if ctx.info_name == "backup" and _is_backup_without_stops(ctx) and found.has_several_operators():
        # This backup stops no node, so it can cover every organization deployed to the reachable clusters.
        deployed = deployed.with_all_operated()
        has_operator = True
    ctx.meta[_FOUND] = deployed
    if "yes" in ctx.params:  # the command changes clusters
        require_complete_records(deployed, ctx.params.get("kubeconfig"), has_operator=has_operator)
        state = "running" if found.state == "running" else "stopped"
        noun = "contexts" if len(found.contexts) > 1 else "context"
        _write_note(f"Found the {state} network {found.name} in {noun} {join_names(found.contexts)}.")
        unfinished = describe_unfinished(deployed) if ctx.info_name == "deploy" else ""
        if unfinished:
            _write_note(unfinished)
    if found.state == "unrecorded":
        _write_note(
            "The clusters store only the network's original preset. If you have changed it since, specify your file."
        )


def _may_use_local(name: str) -> bool:
    """Return whether the network has local clusters and the command line selects no others. Raises BevelError."""
    from bevel_tui.clusters.local_networks import find_by_context, read_local_network

    ctx = click.get_current_context()
    return (
        not ctx.params.get("sandbox")
        and read_local_network(name) is not None
        and ctx.get_parameter_source("kubeconfig") is not click.core.ParameterSource.COMMANDLINE
        and all(find_by_context(context.rpartition("=")[2]) for context in get_context_options())
    )


def _find_local_copy(name: str) -> str | None:
    """Return the path of a local network's saved preset, unless `name` is an existing file. Raises BevelError."""
    from bevel_tui.clusters.local_networks import locate_preset

    return str(locate_preset(name)) if _may_use_local(name) and not Path(name).is_file() else None


def _choose_clusters(network: Network, *, local: bool) -> Network:
    """Point the network at its local clusters if the command targets them. Raises BevelError."""
    from bevel_tui.clusters.local_networks import is_local

    ctx = click.get_current_context()
    if not (local or is_local(network) or (not _is_preset_only(ctx) and _may_use_local(network.name))):
        return network
    from bevel_tui.clusters.local.preset import has_other_clusters, use_local_clusters

    if has_other_clusters(network, ctx.params.get("kubeconfig")):
        if not local:
            return network
        # Suggested follow-up commands must target the local clusters, not the preset's own.
        clusters = use_local_clusters(network).clusters
        ctx.meta[_CONTEXTS] = tuple(f"{cluster.name}={cluster.context}" for cluster in clusters)
    elif not (local or is_local(network)):
        _write_note(f"The preset's contexts do not exist, so this command uses the local clusters of {network.name}.")
    return use_local_clusters(network)


def _is_preset_only(ctx: click.Context) -> bool:
    """Return whether the command works from the preset alone, without reading any cluster."""
    if ctx.info_name == "plan":
        return not (ctx.params["diff"] or ctx.params["exit_code"])
    return ctx.info_name in ("export", "images")


def is_name(preset: str, network: Network) -> bool:
    """Return whether `preset` is the name of a network or a shipped preset, rather than an editable file."""
    from bevel_tui.network import shipped

    return preset.removesuffix(".yaml") in (network.name, *shipped.names()) and not Path(preset).is_file()


def get_found_network() -> DeployedNetwork | None:
    """Return the network that `look_up_network` found, or None if the command uses a preset."""
    found: DeployedNetwork | None = click.get_current_context().meta.get(_FOUND)
    return found


def require_preset(preset: str | None) -> str:
    """Return `preset` or, if it is None, the name of the only deployed network.

    Raises BevelError or click.UsageError.
    """
    if preset is not None:
        return preset
    look_up_network(None)
    deployed = get_found_network()
    if deployed is None:
        raise click.UsageError("--preset is missing: specify a file or a shipped preset.")
    return deployed.network.name


def load_network(preset: str | None, *, decide: bool = True, local: bool = False) -> Network:
    """Load the current command's Network, with `--as`, `-n`, `--context`, `--domain` and `--source-ranges` applied.

    The Network comes from the preset or from the deployed network that was found. If `preset` is None, the only
    deployed network is used. The local clusters are used if `local` is set or if the preset's own clusters do not
    exist.

    With `decide`, the clusters are read to replace `auto` and example domains with the domains that a deployment chose.
    Commands that plan or deploy do this themselves. Raises BevelError.
    """
    from bevel_tui import api
    from bevel_tui.clusters.local_networks import is_local
    from bevel_tui.network import shipped
    from bevel_tui.network.ownership import organizations_in
    from bevel_tui.network.ranges_option import use_source_ranges

    preset = require_preset(preset)
    ranges = _get_option_values(_SOURCE_RANGES)
    own = _get_option_values(_OWN)
    deployed = get_found_network()
    kubeconfig = click.get_current_context().params.get("kubeconfig")
    if deployed is not None:
        network = _choose_organizations(deployed, {*own, *organizations_in(deployed.network, get_namespace_options())})
        network = use_source_ranges(network, ranges)
        if is_local(network):
            network = _choose_clusters(network, local=False)
        _record_network(network, network.name)
        return network
    source = preset if preset in shipped.names() else _find_local_copy(preset) or preset
    network = api.load(source, own, get_context_options(), get_namespace_options(), _get_option_values(_DOMAINS))
    network = _choose_clusters(use_source_ranges(network, ranges), local=local)
    _record_network(network, preset)
    return _decide_domains(network, kubeconfig) if decide else network


def _record_network(network: Network, preset: str) -> None:
    """Let suggested commands select the same network, in the same clusters."""
    from bevel_tui.clusters.local_networks import is_local

    record_invocation(click.get_current_context())
    invocation = get_invocation()
    # Commands find the kubeconfig of local clusters themselves.
    clusters = () if is_local(network) else network.clusters
    files = tuple((cluster.context, cluster.kubeconfig) for cluster in clusters if cluster.kubeconfig)
    is_name = invocation.is_name or get_found_network() is not None
    if invocation.subcommand:
        is_chosen_by_file = get_found_network() is None and not files and not invocation.has_option("--context")
        contexts = _list_telling_contexts({cluster.context for cluster in clusters}) if is_chosen_by_file else ()
        invocation = invocation._replace(preset=preset, is_name=is_name, network=network.name)
        set_invocation(invocation._replace(cluster_kubeconfigs=files, file_contexts=contexts))


def _list_telling_contexts(own: set[str]) -> tuple[str, ...]:
    """Return those of a network's contexts that the kubeconfig has, or none if it has no other context."""
    from bevel_tui.clusters.kube import contexts

    try:
        merged = contexts.read(click.get_current_context().params.get("kubeconfig"))
    except BevelError:  # a command that needs the kubeconfig reports that itself
        return ()
    known = {context.name for context in merged.contexts}
    return tuple(sorted(own & known)) if known - own else ()


def _decide_domains(network: Network, kubeconfig: str | None) -> Network:
    from bevel_tui.network.recorded_domains import has_example_domains

    if not (network.has_undecided_domains or has_example_domains(network)):
        return network
    from bevel_tui.operations.deploy.inspection.read_running_network import read_decided_network
    from bevel_tui.system.tasks import run_blocking

    return run_blocking(read_decided_network(network, kubeconfig))


def _choose_organizations(deployed: DeployedNetwork, chosen: set[str]) -> Network:
    """Apply `--as` and `-n` to the stored network, for the current command only.

    Deployments are a special case, because they store their preset in the clusters and need the data that the other
    organizations publish. For a deployment, the organizations of this operator that were not selected therefore stay
    managed, and the run just leaves them unchanged (see `get_left_alone`).
    """
    from bevel_tui.network.ownership import seen_by
    from bevel_tui.plan.observed.operators import read_operators, select_own_names

    ctx = click.get_current_context()
    network = seen_by(deployed.network, chosen)
    operated = select_own_names(network, read_operators(network.name, (site.history for site in deployed.found.sites)))
    is_deployment = (
        ctx.info_name in ("deploy", "rollback", "close") or ctx.params.get("diff") or ctx.params.get("exit_code")
    )
    if not is_deployment or not chosen or ctx.params.get("set_owner"):
        return network
    ctx.meta[_LEFT_ALONE] = tuple(sorted(operated - chosen))
    return seen_by(deployed.network, operated)


def get_left_alone() -> tuple[str, ...]:
    """Return `RunOptions.left_alone` for the network that `load_network` returned."""
    left_alone: tuple[str, ...] = click.get_current_context().meta.get(_LEFT_ALONE, ())
    return left_alone


def load_deployed(preset: str | None, *, decide: bool = True, is_required: bool = False) -> Network:
    """Load the network as stored in its clusters, for commands that do not deploy.

    If a preset is given, it is only used to identify the network and to reach its clusters. If the clusters have not
    stored the network, this behaves like `load_network`, unless it `is_required` and is proven not to be deployed.
    Raises BevelError.
    """
    network = load_network(preset, decide=False)
    if get_found_network() is not None:
        return network
    from bevel_tui.api.inventory import read_deployed
    from bevel_tui.clusters.local_networks import is_local
    from bevel_tui.network.context_option import has_edits
    from bevel_tui.operations.deploy.inspection.stored_preset import refuse_undeployed
    from bevel_tui.system.tasks import run_blocking

    kubeconfig = click.get_current_context().params.get("kubeconfig")
    deployed = run_blocking(read_deployed(network, kubeconfig=kubeconfig))
    if deployed is None and is_required:
        run_blocking(refuse_undeployed(network, kubeconfig))
    if deployed is not None and has_edits(network, deployed):
        _write_note(f"{preset} differs from the deployed preset, which this command uses instead.")
        _write_note(f"To see the difference: {bevel_tui_command(ANY_PRESET, 'plan --diff').spell()}")
        files = [cluster.kubeconfig or "" for cluster in network.clusters]
        lookup = files[0] if all(files) and not is_local(network) else ""
        set_invocation(get_invocation()._replace(has_edits=True, lookup_kubeconfig=lookup))
    if decide and (deployed is None or deployed.has_undecided_domains):
        return _decide_domains(deployed or network, kubeconfig)
    return deployed or network


def choose_scope(
    snapshot_file: Path | None, preset: str | None, *, is_required: bool = False
) -> tuple[list[Network], tuple[str, ...], tuple[str, ...]]:
    """Return the networks, contexts and namespaces to inspect, for a command that reads clusters or a snapshot.

    For `is_required`, see `load_deployed`. Raises BevelError or click.UsageError.
    """
    contexts = get_context_options()
    namespaces = get_namespace_options()
    if snapshot_file is not None and (preset or contexts or namespaces):
        raise click.UsageError("--snapshot cannot be combined with --preset, --context or -n.")
    if preset is None or snapshot_file is not None:
        return [], contexts, namespaces
    network = load_deployed(preset, is_required=is_required)
    return [network], (), namespaces  # --context is already applied to the network


def _write_note(text: str) -> None:
    from bevel_tui.cli.output.text_stream import TextStream

    TextStream(sys.stderr).line(f"note: {text}")


def get_context_options() -> tuple[str, ...]:
    """Return the current command's --context values. Without a preset, these are searched for networks."""
    return _get_option_values(_CONTEXTS)


def find_named_context() -> str | None:
    """Return the context in ``NAME --context CONTEXT``, by which the user asks for one particular cluster.

    Return None for a preset file or several contexts, which describe the whole network and may be outdated.
    """
    from bevel_tui.cli.common.deployed_network import strip_cluster

    contexts = get_context_options()
    if _FOUND not in click.get_current_context().meta or len(contexts) != 1:
        return None
    return strip_cluster(contexts[0])


def get_namespace_options() -> tuple[str, ...]:
    """Return the current command's --namespace values. Without a preset, these are searched for networks."""
    return _get_option_values(_NAMESPACES)


def _get_option_values(key: str) -> tuple[str, ...]:
    return tuple(click.get_current_context().meta.get(key, ()))


def is_served() -> bool:
    """Return whether bevel-tui is running under `textual serve`, which communicates over pipes."""
    return bool(os.environ.get("TEXTUAL_DRIVER"))


def has_terminal() -> bool:
    """Return whether there is an interactive terminal that supports prompts and cursor movement."""
    return sys.stdin.isatty() and sys.stdout.isatty() and os.environ.get("TERM", "") not in ("", "dumb")


def can_show_screens() -> bool:
    """Return whether the full-screen interface can run. Its borders and symbols require UTF-8."""
    return is_served() or (has_terminal() and sys.stdout.encoding.lower() in ("utf-8", "utf8"))

"""The command-line interface. Each command has its own module, which is imported on demand to keep `--help` fast."""

from __future__ import annotations

import contextlib
import errno
import os
import sys
from importlib import import_module
from typing import Any, NoReturn

import click

from bevel_tui import __version__
from bevel_tui.cli.common import help_format
from bevel_tui.cli.common import options as shared
from bevel_tui.cli.common.command_names import COMMANDS, HIDDEN, MODULES, SECTIONS, SHOWS_ALL
from bevel_tui.cli.common.record_invocation import record_invocation
from bevel_tui.cli.common.run_settings import SettingsDefaults, require_valid_settings
from bevel_tui.cli.common.short_help import format_overview
from bevel_tui.clusters.silent_contexts import remember_silence
from bevel_tui.records.errors import BevelError, Code, ExitCode
from bevel_tui.records.invocation import RETRY_OPTIONS, get_invocation
from bevel_tui.records.problem import Problem

_EXIT_CODES = """\b
Exit codes: 0 ok, 1 deployment failed, 2 usage or invalid preset, 3 a cluster
cannot be used, 4 timed out, 5 deployed but not reachable, 6 plan --exit-code
with changes pending, 7 diagnose found errors or a certificate expires soon,
8 your part is done and other operators must act, 130 interrupted."""

#: The kubectl options that bevel-tui also supports.
_KUBECTL_OPTIONS = ("--kubeconfig", "--context", "-n", "--namespace")
#: Options whose flag differs from their parameter name.
_FLAGS = {"own": "--as", "contexts": "--context", "namespaces": "--namespace"}
#: These commands share connections, because they reread some of the objects that were read to find the network.
_OBSERVING_COMMANDS = ("status", "diagnose", "deploy", "plan")
#: These commands connect several times, and must not wait for the same silent cluster each time.
_RECONNECTING_COMMANDS = ("deploy", "rollback", "plan", "close", "destroy", "renew", "backup", "contract", "connect")

#: the options of `deploy` that open the wizard if no preset is given
_WIZARD_OPTIONS = ("kubeconfig", "charts", "gateway_charts", "speed")


class _Commands(help_format.ClickGroup):
    """A command group that looks up commands in `SECTIONS` and imports only the one being run."""

    def list_commands(self, ctx: click.Context) -> list[str]:
        """Return the command names in the order of `SECTIONS`."""
        return list(COMMANDS)

    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        """Import and return the command with the given name."""
        if cmd_name not in (*COMMANDS, *HIDDEN):
            return None
        module = import_module(f"{__name__}.{MODULES.get(cmd_name, cmd_name).replace('-', '_')}")
        command: click.Command = module.command
        command.name = cmd_name
        return command

    def invoke(self, ctx: click.Context) -> Any:
        """Run the command. If Ctrl+C ends one that can be repeated, say how."""
        try:
            return super().invoke(ctx)
        except KeyboardInterrupt:
            if get_invocation().subcommand not in RETRY_OPTIONS:
                raise
            click.echo(err=True)  # the terminal has echoed ^C
            raise BevelError(Code.INTERRUPTED, "The command was interrupted.") from None

    def get_help(self, ctx: click.Context) -> str:
        """Return the overview or, for `help all`, the full help."""
        return super().get_help(ctx) if ctx.meta.get(SHOWS_ALL) else format_overview(ctx.command_path)

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """List every command without importing it, then the `deploy` options and the exit codes."""
        width = max(map(len, COMMANDS))
        for heading, commands in SECTIONS.items():
            with formatter.section(heading):
                formatter.write_dl([(name.ljust(width), description) for name, description in commands.items()])
        help_format.GroupedCommand.format_options(self, ctx, formatter)
        formatter.write_paragraph()
        formatter.write_text(_EXIT_CODES)


@click.group(
    cls=_Commands,
    invoke_without_command=True,
    context_settings={"max_content_width": 100},
)
@shared.preset
@shared.deployment
@click.version_option(__version__, prog_name="bevel-tui", message="%(prog)s %(version)s")
@click.pass_context
def cli(ctx: click.Context, /, preset: str | None, **options: Any) -> None:
    """Deploy a ledger network to Kubernetes clusters, and keep it running.

    \b
    bevel-tui demo                     try it out on simulated clusters
    bevel-tui                          open the wizard
    bevel-tui deploy FILE              deploy the network that FILE describes
    """
    if ctx.invoked_subcommand is not None:
        _refuse_misplaced_options(ctx, ("own", *options, "preset", "contexts", "namespaces"))
        if ctx.invoked_subcommand in _OBSERVING_COMMANDS:
            from bevel_tui.clusters.shared_connections import keep_connections  # `--help` needs no event loop

            ctx.with_resource(keep_connections())
        if ctx.invoked_subcommand in _RECONNECTING_COMMANDS:
            ctx.with_resource(remember_silence())
        return
    require_valid_settings(ctx)
    if preset is None:
        if set(_list_given(ctx, ("own", *options))) - set(_WIZARD_OPTIONS):
            raise click.UsageError("--preset is missing: specify a file or a shipped preset.")
        from bevel_tui.cli import setup

        if shared.is_served() or shared.has_terminal():
            ctx.exit(setup.run_wizard(setup.WizardOptions(**{name: options[name] for name in _WIZARD_OPTIONS})))
        click.echo(ctx.get_help())
        ctx.exit(ExitCode.USAGE)
    from bevel_tui.cli.deploy import deploy

    record_invocation(ctx)
    ctx.exit(deploy(preset, **options))


def _list_given(ctx: click.Context, names: tuple[str, ...]) -> list[str]:
    return [name for name in names if ctx.get_parameter_source(name) is click.core.ParameterSource.COMMANDLINE]


def _refuse_misplaced_options(ctx: click.Context, names: tuple[str, ...]) -> None:
    flags = ", ".join(_FLAGS.get(name, f"--{name.replace('_', '-')}") for name in _list_given(ctx, names))
    if flags:
        raise click.UsageError(f"{flags} must come after the command: bevel-tui {ctx.invoked_subcommand} {flags} ...")


def move_options_after_command(arguments: list[str]) -> list[str]:
    """Move kubectl-style options to after the command, since kubectl users may put them before it."""
    place = 0
    while place < len(arguments) and arguments[place].partition("=")[0] in _KUBECTL_OPTIONS:
        place += 1 if "=" in arguments[place] else 2
    flags = arguments[:place]
    command_arguments = arguments[place:]
    if command_arguments and command_arguments[0] in COMMANDS:
        return [*command_arguments, *flags]
    return arguments


def main(program: str | None = None, arguments: list[str] | None = None) -> NoReturn:
    """Run the console script, printing user errors with their code, message and remedy."""
    for name in ("stdin", "stdout", "stderr"):
        if getattr(sys, name) is None:  # the parent process closed this stream
            setattr(
                sys, name, os.fdopen(os.open(os.devnull, os.O_RDWR), "r" if name == "stdin" else "w", encoding="utf-8")
            )
    sys.exit(int(_run_command(program, arguments)))


def _run_command(program: str | None, arguments: list[str] | None) -> int:
    try:
        result = cli.main(arguments, prog_name=program, standalone_mode=False, default_map=SettingsDefaults())
        sys.stdout.flush()  # flush now, so that write errors are reported
    except click.exceptions.Exit as done:
        return done.exit_code
    except click.ClickException as error:
        _show_usage_error(error)
        return ExitCode.USAGE
    except (click.exceptions.Abort, KeyboardInterrupt):
        return ExitCode.INTERRUPTED
    except BrokenPipeError:  # for example `bevel-tui plan | head`
        sys.stderr.close()
        return ExitCode.OK
    except OSError as error:
        if error.errno not in {errno.ENOSPC, errno.EDQUOT, errno.EIO, errno.EROFS, errno.EACCES}:
            return _show_bug(error)
        with contextlib.suppress(OSError):
            _show_file_error(error)
        with contextlib.suppress(OSError):
            sys.stdout.close()  # otherwise the interpreter flushes it at exit and reports an error
        return ExitCode.FAILED
    except Exception as error:
        user_error = _explain_error(error)
        if user_error is None:
            return _show_bug(error)
        from bevel_tui.cli.output.errors import show

        show(user_error)
        return user_error.exit_code
    return result if isinstance(result, int) else ExitCode.OK


def _show_problem(cause: str, remedy: str, code: str = "") -> None:
    from bevel_tui.cli.output.errors import show_problem

    show_problem(Problem(cause, remedy, code=code))


def _show_usage_error(error: click.ClickException) -> None:
    ctx = error.ctx if isinstance(error, click.UsageError) else None
    message = error.format_message()
    if isinstance(error, click.exceptions.NoArgsIsHelpError):  # its message is the help
        click.echo(message, err=True)
        return
    command = ctx.command_path if ctx else "bevel-tui"
    _show_problem(" ".join(message.split()), f"See `{command} --help`.", Code.USAGE)


def _show_file_error(error: OSError) -> None:
    cause = f"Cannot use {error.filename}" if error.filename else "Cannot write the output"
    is_full = error.errno in {errno.ENOSPC, errno.EDQUOT}
    remedy = "Free some disk space" if is_full else "Check the permissions and the disk"
    _show_problem(f"{cause}: {error.strerror}.", f"{remedy}, then run the same command again.")


def _show_bug(error: Exception) -> ExitCode:
    from bevel_tui.debugging.bug_reports import report_bug

    report = report_bug(error)
    _show_problem(report.message, report.remedy)
    return ExitCode.FAILED


def _explain_error(error: Exception) -> BevelError | None:
    """Return the user-facing error for an exception, or None if the exception is a bug.

    Requests that a cluster rejected, for example because a login expired, count as user errors.
    """
    if isinstance(error, BevelError):
        return error
    if "bevel_tui.clusters.kube.client" not in sys.modules:  # avoid the slow import
        return None
    from bevel_tui.clusters.connect_clusters import cluster_error
    from bevel_tui.clusters.kube.client import ApiError

    return cluster_error(None, error) if isinstance(error, ApiError) else None

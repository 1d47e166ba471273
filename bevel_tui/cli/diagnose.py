"""`bevel-tui diagnose`: lists the problems of a network, root causes first."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from bevel_tui import api
from bevel_tui.api.diagnosis import enable_read_ahead, read_pods
from bevel_tui.cli.common import help_format, options
from bevel_tui.records.commands import CHECK, spell_preset
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.invocation import get_invocation
from bevel_tui.system.tasks import run_blocking

if TYPE_CHECKING:
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.records.snapshot import Snapshot


@click.command(cls=help_format.ClickCommand)
@options.preset
@options.snapshot
@click.option(
    "--save",
    metavar="FILE",
    type=click.Path(path_type=Path),
    help="Save the snapshot to this file. If the name ends in .gz, the file is compressed.",
)
@click.option("--no-checks", is_flag=True, help="Skip the reachability checks. Read only objects, events and logs.")
@options.output(
    *("text", "wide", "json", "prompt"),
    text="wide: include evidence and consequences. prompt: print the findings, with secrets masked, for pasting into an AI assistant.",
)
@options.kubeconfig
@options.color
def command(
    preset: str | None,
    file: Path | None,
    save: Path | None,
    no_checks: bool,
    output: str,
    kubeconfig: str | None,
    color: str,
) -> int:
    """Find problems in a network across all its clusters. Root causes are listed first.

    Without a preset, the command reads all networks in the contexts specified with --context, or in the kubeconfig. With -n, it
    reads only the organization in the specified namespace.

    Exit codes: 0 no errors, 7 errors, 3 no cluster could be used.
    The command changes nothing.

    \b
    Examples:
      bevel-tui diagnose                         networks in all contexts
      bevel-tui diagnose my-network -o json
      bevel-tui diagnose --save now.json         save for another machine
    """
    snapshot, network = get_snapshot(file, preset, kubeconfig, probe=not no_checks, probe_others=save is not None)
    # imported now, so that the first requests do not wait for them
    from bevel_tui.cli.output import status
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.cli.output.pager import paged
    from bevel_tui.views.exit_codes import choose_diagnose_exit_code
    from bevel_tui.views.snapshots.one_network import select_network

    if save is not None:
        with explain_failed_write(save):
            api.save_snapshot(snapshot, save)
    with paged():
        diagnosis = api.diagnose(snapshot, kubeconfig=kubeconfig)
        snapshot, diagnosis = select_network(snapshot, diagnosis, network)
        diagnosis = adapt_to_preset(diagnosis, snapshot, preset)
        if output == "prompt":
            _print_prompt(snapshot, diagnosis, kubeconfig, is_live=file is None)
        elif output == "json":
            _print_json(snapshot, diagnosis)
        else:
            printer = results(colour=color)
            status.print_diagnosis(printer, snapshot, diagnosis, kubeconfig=kubeconfig, wide=output == "wide")
            if no_checks and not diagnosis.findings:
                printer.line(f"Addresses were not checked (--no-checks). To test them, run {CHECK.spell()}.")
    return choose_diagnose_exit_code(snapshot, diagnosis)


def adapt_to_preset(diagnosis: Diagnosis, snapshot: Snapshot, preset: str | None) -> Diagnosis:
    """Return the diagnosis with commands that work on this machine, and with the `preset` that the user has named."""
    from bevel_tui.views.local_findings import adapt_findings

    has_file = options.get_found_network() is None and not get_invocation().has_edits
    return adapt_findings(diagnosis, snapshot, preset_option=spell_preset(preset) if preset and has_file else "")


def get_snapshot(
    file: Path | None,
    preset: str | None,
    kubeconfig: str | None,
    *,
    probe: bool,
    probe_others: bool = True,
) -> tuple[Snapshot, str | None]:
    """Load a snapshot from `file` or take a new one, and return it with the name of the preset's network, if any.

    Without `probe_others`, the other networks in the preset's clusters are not checked.
    Raises BevelError, or UsageError if both a file and a preset are given.
    """
    from bevel_tui.cli.common.status_preview import open_preview

    if file is not None:
        options.choose_scope(file, preset)
        return api.load_snapshot(file), None
    enable_read_ahead()
    with open_preview(click.get_current_context().params.get("color", "auto")) as preview:
        networks, contexts, namespaces = options.choose_scope(file, preset)
        name = networks[0].name if networks else None
        if preview and networks:
            preview.show_pods(networks[0], run_blocking(read_pods(networks[0], kubeconfig=kubeconfig)))
        snapshot = run_blocking(
            api.snapshot(
                networks,
                contexts,
                kubeconfig=kubeconfig,
                probe=probe,
                namespaces=namespaces,
                on_progress=partial(preview.show_snapshot, name) if preview else None,
                probe_others=probe_others,
            )
        )
    return snapshot, name


@contextmanager
def explain_failed_write(path: Path) -> Iterator[None]:
    """Raise BevelError(usage) if the block cannot write the file."""
    try:
        yield
    except OSError as error:
        raise BevelError(Code.USAGE, f"{path} cannot be written: {error.strerror or error}.") from None


def _print_prompt(snapshot: Snapshot, diagnosis: Diagnosis, kubeconfig: str | None, *, is_live: bool) -> None:
    from bevel_tui.api.evidence import read_secret_values
    from bevel_tui.views.report.assistant_text import write_prompt

    secret_values = run_blocking(read_secret_values(snapshot, kubeconfig)) if is_live else ()
    sys.stdout.write(write_prompt(snapshot, diagnosis, secret_values))


def _print_json(snapshot: Snapshot, diagnosis: Diagnosis) -> None:
    from bevel_tui.cli.output.diagnosis import describe_open_work, to_json
    from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
    from bevel_tui.views.network_state import explain_networks

    clusters = [
        {
            "name": cluster.cluster,
            "context": cluster.context,
            "state": cluster.access.state,
            "version": cluster.access.version,
            "simulated": cluster.simulated,
        }
        for cluster in snapshot.clusters
    ]
    clusters += [
        {"name": name, "context": context, "state": state, "version": "", "simulated": False}
        for state, contexts in (("no-context", snapshot.unseen), ("external", snapshot.external))
        for name, context in contexts.items()
    ]
    explanation = explain_networks(snapshot, diagnosis)
    ledgers = list_ledger_lines(snapshot)
    text = to_json(explanation, clusters=clusters, ledgers=ledgers, open_work=describe_open_work(snapshot))
    sys.stdout.write(text + "\n")

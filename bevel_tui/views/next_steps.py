"""Commands to run after a deployment. They work when pasted into a shell in the same folder."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import Code, ExitCode
from bevel_tui.records.events import RunFinished
from bevel_tui.records.text.shell import quoted
from bevel_tui.views.checks import is_closable

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


class NextStep(NamedTuple):
    """A purpose, and the command for it."""

    purpose: str
    command: str


def after(
    finished: RunFinished | None,
    preset: str | None,
    *,
    flags: str = "",
    kubeconfig: str | None = None,
    rehearsal: bool = False,
    records_missing: bool = False,
    checks: Sequence[CheckResult] = (),
    network: Network | None = None,
) -> tuple[NextStep, ...]:
    """Commands to run after a deployment.

    `preset` is the deployed file or name, None if the answers were not saved. `flags` are more options, quoted, with a
    leading space. `rehearsal`: the simulated clusters end with the program, so no command may need them.
    `records_missing`: the run ended while it waited for DNS records. `checks` are the results of the run. With the
    `network`, commands name it in the place of its file, if that name is enough to find it.
    """
    from bevel_tui.api.contracts import has_contracts
    from bevel_tui.clusters.local_networks import find_local_network, locate_kubeconfig

    if finished is None or finished.exit_code == ExitCode.USAGE or finished.code == Code.LEASE_HELD:
        return ()  # the remedy says what to do
    if rehearsal:
        return tuple(_after_rehearsal(preset, flags))
    kubeconfig_option = f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else ""
    options = f"--preset {quoted(preset)}{flags}{kubeconfig_option}" if preset is not None else ""
    local = find_local_network(network) if network is not None else None
    if network is not None and not flags and (local or not any(cluster.kubeconfig for cluster in network.clusters)):
        options = f"{network.name}{kubeconfig_option}"
    steps = list(_after_deployment(finished, preset, flags, kubeconfig, records_missing, options))
    if local is not None:
        if finished.exit_code == ExitCode.OK and network is not None and has_contracts(network):
            steps.insert(1, NextStep("See how to deploy a contract", "bevel-tui contract deploy --help"))
        use_kubectl = f"export KUBECONFIG={quoted(locate_kubeconfig(local.name))}"
        steps += [NextStep("Use kubectl with the local clusters", use_kubectl)]
        if options:
            steps += [NextStep("Delete the local clusters and the ledger", f"bevel-tui destroy {options} --purge-data")]
    if not options:
        return tuple(steps)
    urgent = [NextStep("Replace the insecure defaults", f"bevel-tui close {options}")] if is_closable(checks) else []
    if any(check.code in ("tls-expires-soon", "tls-expired") for check in checks):
        urgent.append(NextStep("Renew the certificates", f"bevel-tui renew {options}"))
    return (*urgent, *steps)


def _after_rehearsal(preset: str | None, flags: str) -> Iterator[NextStep]:
    yield NextStep("Read the report", "bevel-tui report")
    if preset is not None:
        name = f"--preset {quoted(preset)}"
        yield NextStep("See every step of the plan", f"bevel-tui plan {name}{flags}")
        yield NextStep("Rehearse again", f"bevel-tui deploy {name}{flags} --sandbox")
        yield NextStep(
            "Start long-running simulated clusters to use with kubectl and helm", f"bevel-tui sandbox up {name}"
        )


def _after_deployment(
    finished: RunFinished, preset: str | None, flags: str, kubeconfig: str | None, records_missing: bool, running: str
) -> Iterator[NextStep]:
    """`running` are the words that name the deployed network in a command; empty if there are none."""
    kubeconfig_option = f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else ""
    name = f" --preset {quoted(preset)}{flags}{kubeconfig_option}" if preset is not None else ""
    if finished.exit_code == ExitCode.CLUSTER:
        yield NextStep("Check the kubeconfig and its credential plugins", f"bevel-tui doctor{kubeconfig_option}")
        if preset is not None:
            yield NextStep(
                "Rehearse on simulated clusters", f"bevel-tui deploy --preset {quoted(preset)}{flags} --sandbox"
            )
        return
    if finished.exit_code not in (ExitCode.OK, ExitCode.UNREACHABLE):
        if records_missing and preset is not None:
            yield NextStep("Show the DNS records to create, in your provider's format", f"bevel-tui dns{name}")
        elif finished.outcome != "interrupted":  # the user knows why that run ended
            yield NextStep("Find the causes", f"bevel-tui diagnose{name or kubeconfig_option}")
        if preset is not None:
            yield NextStep("Continue where this run stopped", f"bevel-tui deploy{name}")
        return
    yield NextStep("Watch the network", f"bevel-tui dashboard{f' {running}' if running else kubeconfig_option}")
    if running:
        yield NextStep("Recheck whether the network is reachable", f"bevel-tui check {running}")
    if preset is not None:
        yield NextStep(
            "After you change the preset, see what a deployment would change", f"bevel-tui plan{name} --diff"
        )
    yield NextStep("Read the report", "bevel-tui report")


def lines(steps: Sequence[NextStep]) -> tuple[str, ...]:
    """Two lines for each step: its purpose, and the command alone, so that it can be selected easily."""
    return tuple(line for step in steps for line in (f"{step.purpose}:", f"  {step.command}"))

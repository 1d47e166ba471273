"""Suggest commands to run after a deployment. They work when pasted into a shell in the same folder."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import Code, ExitCode
from bevel_tui.records.events import RunFinished
from bevel_tui.records.open_items import OpenAction
from bevel_tui.text.shell import quoted
from bevel_tui.views.checks import is_closable
from bevel_tui.views.run_parts import refused

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


class NextStep(NamedTuple):
    """A suggested command and its purpose."""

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
    """Return the commands to suggest after a deployment.

    - `preset`: the file or name that was deployed, or None if the answers were not saved.
    - `flags`: additional options, already quoted and with a leading space.
    - `rehearsal`: the simulated clusters disappear when bevel-tui exits, so no command may depend on them.
    - `records_missing`: the run ended while it was waiting for DNS records.
    - `checks`: the run's check results.
    - `network`: if given, commands use the network's name instead of its file, provided that the name is enough to find
      it.
    """
    from bevel_tui.clusters.local_networks import find_local_network

    if finished is None or finished.exit_code == ExitCode.USAGE or finished.code == Code.LEASE_HELD:
        return ()  # the error's remedy already explains what to do
    if rehearsal:
        return tuple(_after_rehearsal(preset, flags))
    if finished.code == Code.NOT_ADMITTED and refused(finished):
        return ()  # nothing was changed, so there is nothing to diagnose or continue
    local = find_local_network(network) if network is not None else None
    options = _write_options(preset, flags, kubeconfig, network, is_local=local is not None)
    if finished.exit_code == ExitCode.OK:
        steps = list(_after_deployment(options))
    elif finished.exit_code == ExitCode.UNREACHABLE:
        steps = list(_after_failed_checks(options))
    else:
        steps = list(_after_failure(finished, options, records_missing=records_missing))
    if local is not None and network is not None:
        steps = _add_local_steps(steps, network, local.name, options, has_succeeded=finished.exit_code == ExitCode.OK)
    return (*_list_urgent_steps(checks, options), *steps)


def suggest_for_open_items(
    network: Network, preset: str | None, *, flags: str = "", kubeconfig: str | None = None
) -> dict[OpenAction, NextStep]:
    """Return the command for each action of an open item. See `after` for the arguments."""
    from bevel_tui.clusters.local_networks import is_local

    running = _write_options(preset, flags, kubeconfig, network, is_local=is_local(network)).running
    if not running:
        return {}
    back_up = f"bevel-tui backup{running}"
    dashboard = f"bevel-tui dashboard{running}"
    return {
        "back-up": NextStep("Back up", f"{back_up} --new-key backup-key.txt"),
        "back-up-volumes": NextStep("Save its data", f"{back_up} --volumes copy --new-key volumes-key.txt"),
        "restrict": NextStep("Set `exposure` in the preset, or press E in", dashboard),
        "spread": NextStep("To add nodes elsewhere, press E in", dashboard),
    }


class _Options(NamedTuple):
    """Command-line fragments, each empty or with a leading space.

    `running` is the shortest way to select the deployed network.
    """

    preset: str
    kubeconfig: str
    running: str


def _write_options(
    preset: str | None, flags: str, kubeconfig: str | None, network: Network | None, *, is_local: bool
) -> _Options:
    preset_option = f" --preset {quoted(preset)}{flags}" if preset is not None else ""
    kubeconfig_option = f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else ""
    name = preset_option
    if network is not None and not flags and (is_local or not any(cluster.kubeconfig for cluster in network.clusters)):
        name = f" {network.name}"
    return _Options(preset_option, kubeconfig_option, name + kubeconfig_option if name else "")


def _list_urgent_steps(checks: Sequence[CheckResult], options: _Options) -> Iterator[NextStep]:
    if options.running and is_closable(checks):
        yield NextStep("Replace the insecure defaults", f"bevel-tui close{options.running}")
    if options.running and any(check.code in ("tls-expires-soon", "tls-expired") for check in checks):
        yield NextStep("Renew the certificates", f"bevel-tui renew{options.running}")


def _add_local_steps(
    steps: list[NextStep], network: Network, local_name: str, options: _Options, *, has_succeeded: bool
) -> list[NextStep]:
    from bevel_tui.api.contracts import has_contracts
    from bevel_tui.clusters.local_networks import locate_kubeconfig

    if has_succeeded and has_contracts(network):
        steps.insert(1, NextStep("See how to deploy a contract", "bevel-tui contract deploy --help"))
    use_kubectl = f"export KUBECONFIG={quoted(locate_kubeconfig(local_name))}"
    steps.append(NextStep("Use kubectl with the local clusters", use_kubectl))
    if options.running:
        purge = f"bevel-tui destroy{options.running} --purge-data"
        steps.append(NextStep("Delete the local clusters and the ledger", purge))
    return steps


def _after_rehearsal(preset: str | None, flags: str) -> Iterator[NextStep]:
    yield NextStep("Read the report", "bevel-tui report")
    if preset is not None:
        name = f"--preset {quoted(preset)}"
        yield NextStep("See every step of the plan", f"bevel-tui plan {name}{flags}")
        yield NextStep("Rehearse again", f"bevel-tui deploy {name}{flags} --sandbox")
        purpose = "Start long-running simulated clusters to use with kubectl and helm"
        yield NextStep(purpose, f"bevel-tui sandbox up {name}")


def _after_failure(finished: RunFinished, options: _Options, *, records_missing: bool) -> Iterator[NextStep]:
    preset, kubeconfig, running = options
    if finished.exit_code == ExitCode.CLUSTER:
        yield NextStep("Check the kubeconfig and its credential plugins", f"bevel-tui doctor{kubeconfig}")
        if preset:
            yield NextStep("Rehearse on simulated clusters", f"bevel-tui deploy{preset} --sandbox")
        return
    if records_missing and preset:
        show_records = f"bevel-tui dns{preset}{kubeconfig}"
        yield NextStep("Show the DNS records to create, in your provider's format", show_records)
    elif finished.outcome != "interrupted":  # the user knows why an interrupted run ended
        yield NextStep("See the causes, and whether the ledger works", f"bevel-tui diagnose{preset}{kubeconfig}")
    if preset:
        purpose = "Continue where this run stopped"
        if finished.was_deployed and finished.outcome == "failed":
            purpose = "Fix the cause or undo the change in the preset, then continue"
        yield NextStep(purpose, f"bevel-tui deploy{preset}{kubeconfig}")
    elif running and not refused(finished):  # the answers are stored in the clusters
        yield NextStep("Continue where this run stopped", f"bevel-tui deploy{running}")


def _after_failed_checks(options: _Options) -> Iterator[NextStep]:
    preset, kubeconfig, running = options
    if running:
        yield NextStep("Recheck whether the network is reachable", f"bevel-tui check{running}")
        target = preset + kubeconfig if preset else running
        yield NextStep("Fix the cause, then finish the deployment", f"bevel-tui deploy{target}")
    yield NextStep("Read the report", "bevel-tui report")


def _after_deployment(options: _Options) -> Iterator[NextStep]:
    preset, kubeconfig, running = options
    yield NextStep("Watch the network", f"bevel-tui dashboard{running or kubeconfig}")
    if running:
        yield NextStep("Recheck whether the network is reachable", f"bevel-tui check{running}")
    if preset:
        compare = f"bevel-tui plan{preset}{kubeconfig} --diff"
        yield NextStep("After you change the preset, see what a deployment would change", compare)
    yield NextStep("Read the report", "bevel-tui report")


def lines(steps: Sequence[NextStep]) -> tuple[str, ...]:
    """Format each step as two lines, with the command on a line of its own so that it is easy to select."""
    return tuple(line for step in steps for line in (f"{step.purpose}:", f"  {step.command}"))

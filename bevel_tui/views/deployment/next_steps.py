"""Suggest commands to run after a deployment. They work when pasted into a shell in the same folder."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui.api.contracts import has_contracts
from bevel_tui.clusters.local_networks import find_local_network, is_local, locate_kubeconfig
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import ANY_PRESET, DEPLOY, bevel_tui_command, next_command
from bevel_tui.records.errors import Code, ExitCode
from bevel_tui.records.events import RunFinished
from bevel_tui.records.invocation import SELECTION, Invocation, get_invocation
from bevel_tui.records.open_items import OpenAction
from bevel_tui.text.shell import quoted
from bevel_tui.views.checks import is_closable
from bevel_tui.views.other_operators import describe_continuation, list_parties_ahead
from bevel_tui.views.run_parts import refused

if TYPE_CHECKING:
    from bevel_tui.network.model import Network


class NextStep(NamedTuple):
    """A suggested command and its purpose. A short summary only shows the commands with `is_main`."""

    purpose: str
    command: str
    is_main: bool = False
    #: the command only helps after what `purpose` asks for, so even a short summary shows that
    needs_purpose: bool = False


def after(
    finished: RunFinished | None,
    preset: str | None,
    *,
    kubeconfig: str | None = None,
    rehearsal: bool = False,
    records_missing: bool = False,
    is_change_held: bool = False,
    checks: Sequence[CheckResult] = (),
    network: Network | None = None,
) -> tuple[NextStep, ...]:
    """Return the commands to suggest after a deployment.

    - `preset`: the file or name that was deployed, or None if the answers were not saved.
    - `rehearsal`: the simulated clusters disappear when bevel-tui exits, so no command may depend on them.
    - `records_missing`: the run ended while it was waiting for DNS records.
    - `is_change_held`: the run ended with a node that a change has broken.
    - `checks`: the run's check results.
    - `network`: if given, commands use the network's name instead of its file, provided that the name is enough to find
      it.
    """
    if finished is None or finished.exit_code == ExitCode.USAGE or finished.code == Code.LEASE_HELD:
        return ()  # the error's remedy already explains what to do
    if rehearsal:
        is_repeated = bool(finished.exit_code) or not get_invocation().preset  # after the wizard, the command is news
        return tuple(_after_rehearsal(_select_network(preset, None, None, is_local=False), is_repeated=is_repeated))
    if finished.code == Code.NOT_ADMITTED and refused(finished):
        return ()  # nothing was changed, so there is nothing to diagnose or continue
    local = find_local_network(network) if network is not None else None
    options = _select_network(preset, kubeconfig, network, is_local=local is not None)
    if finished.exit_code == ExitCode.OK:
        steps = list(_after_deployment(options))
    elif finished.exit_code == ExitCode.UNREACHABLE:
        steps = list(_after_failed_checks(options))
    elif finished.exit_code == ExitCode.WAITING:
        steps = list(_after_own_part(finished, options))
    elif is_change_held:
        steps = list(_after_held_change(options))
    else:
        steps = list(_after_failure(finished, options, records_missing=records_missing))
    if finished.can_roll_back and options.running and options.invocation.subcommand != "rollback":
        steps.append(NextStep("To undo the change", options.for_running("rollback"), is_main=True, needs_purpose=True))
    if local is not None and network is not None:
        steps = _add_local_steps(steps, network, local.name, options, has_succeeded=finished.exit_code == ExitCode.OK)
    return (*_list_urgent_steps(checks, options), *steps)


def suggest_for_open_items(
    network: Network, preset: str | None, *, kubeconfig: str | None = None, rehearsal: bool = False
) -> dict[OpenAction, NextStep]:
    """Return the words and the command that settle each open item. See `after` for the arguments."""
    options = _select_network(preset, kubeconfig, network, is_local=is_local(network))
    file = preset if preset and Path(preset).suffix else "your preset"  # a shipped one has a name, and no file to edit
    restriction = NextStep(f"Set `access: members` in {file}", "")
    if rehearsal or not options.running:
        spreading = NextStep("See docs/production.md#survive-the-loss-of-a-cluster", "")
        backup = NextStep("See docs/backup.md", "")
        return {"back-up": backup, "back-up-volumes": spreading, "restrict": restriction, "spread": spreading}
    back_up = options.for_running("backup")
    return {
        "back-up": NextStep("", f"{back_up} --new-key backup-key.txt"),
        "back-up-volumes": NextStep("Save its data: ", f"{back_up} --volumes copy --new-key volumes-key.txt"),
        "restrict": restriction,
        "spread": NextStep("To add nodes elsewhere, press E in ", options.for_running("dashboard")),
    }


class _Options(NamedTuple):
    """How the next commands select the network. `running` is the shortest way to the deployed one, if there is any."""

    invocation: Invocation
    has_file: bool
    running: str

    def for_running(self, words: str) -> str:
        return bevel_tui_command(self.running, words).complete(self.invocation).render()

    def for_preset(self, words: str, *, is_retry: bool = False) -> str:
        command = bevel_tui_command("" if self.invocation.preset else self.running, words)
        return replace(command, is_retry=is_retry).complete(self.invocation).render()

    def for_retry(self) -> str:
        is_rollback = self.invocation.subcommand == "rollback"  # its file, if any, has the change that it undoes
        words = " ".join(("rollback", *self.invocation.arguments)) if is_rollback else "deploy"
        return self.for_preset(words, is_retry=True)


def _select_network(preset: str | None, kubeconfig: str | None, network: Network | None, *, is_local: bool) -> _Options:
    invocation = get_invocation()
    is_from_command = preset == invocation.preset or (preset is None and _needs_no_file(invocation))
    if not is_from_command:  # a screen has started the run
        invocation = Invocation(preset=preset or "")
    if kubeconfig and not invocation.has_option("--kubeconfig"):
        invocation = invocation._replace(options=(*invocation.options, ("--kubeconfig", kubeconfig)))
    running = ANY_PRESET if invocation.preset else ""
    is_narrowed = invocation.has_option(*SELECTION)
    if network and not is_narrowed and (is_local or not any(cluster.kubeconfig for cluster in network.clusters)):
        running = network.name
    return _Options(invocation, preset is not None, running)


def _needs_no_file(invocation: Invocation) -> bool:
    return invocation.is_name or invocation.subcommand == "rollback"


def _list_urgent_steps(checks: Sequence[CheckResult], options: _Options) -> Iterator[NextStep]:
    if options.running and is_closable(checks):
        yield NextStep("Replace the insecure defaults", options.for_running("close"), is_main=True)
    if options.running and any(check.code in ("tls-expires-soon", "tls-expired") for check in checks):
        yield NextStep("Renew the certificates", options.for_running("renew"), is_main=True)


def _add_local_steps(
    steps: list[NextStep], network: Network, local_name: str, options: _Options, *, has_succeeded: bool
) -> list[NextStep]:
    if has_succeeded and has_contracts(network):
        steps.insert(1, NextStep("See how to deploy a contract", "bevel-tui contract deploy --help"))
    use_kubectl = f"export KUBECONFIG={quoted(locate_kubeconfig(local_name))}"
    steps.append(NextStep("Use kubectl with the local clusters", use_kubectl))
    if options.running:
        purge = options.for_running("destroy --purge-data")
        steps.append(NextStep("Delete the local clusters and the ledger", purge))
    return steps


def _after_rehearsal(options: _Options, *, is_repeated: bool) -> Iterator[NextStep]:
    yield NextStep("Read the report", "bevel-tui report", is_main=not is_repeated)
    if options.has_file:
        yield NextStep("See every step of the plan", options.for_preset("plan"))
        yield NextStep("Rehearse again", options.for_preset("deploy --sandbox"), is_main=is_repeated)
        purpose = "Start long-running simulated clusters to use with kubectl and helm"
        yield NextStep(purpose, f"bevel-tui sandbox up {quoted(options.invocation.preset)}")


def _after_failure(finished: RunFinished, options: _Options, *, records_missing: bool) -> Iterator[NextStep]:
    if finished.exit_code == ExitCode.CLUSTER:
        doctor = next_command("doctor").without("--preset").complete(options.invocation)
        yield NextStep("Check the kubeconfig and its credential plugins", doctor.render(), is_main=True)
        if options.has_file:
            yield NextStep("Rehearse on simulated clusters", options.for_preset("deploy --sandbox"))
        return
    if records_missing and options.running:
        yield NextStep("Show the DNS records to create, in your provider's format", options.for_preset("dns"))
    elif finished.outcome != "interrupted":  # the user knows why an interrupted run ended
        yield NextStep("See the causes, and whether the ledger works", options.for_preset("diagnose"))
    purpose = "Continue where this run stopped"
    if options.has_file and finished.was_deployed and finished.outcome == "failed":
        purpose = "Fix the cause, then continue"
    is_stored = options.running and not refused(finished)  # the clusters have the wizard's answers
    if options.invocation.preset or is_stored:
        yield NextStep(purpose, options.for_retry(), is_main=True)


def _after_own_part(finished: RunFinished, options: _Options) -> Iterator[NextStep]:
    command = options.for_retry()
    if list_parties_ahead(finished.waits):  # neither the stored preset nor this run's consents apply to the newer one
        is_file = options.has_file and not _needs_no_file(options.invocation)
        command = (DEPLOY if is_file else DEPLOY.without("--preset")).complete(options.invocation).render()
    yield NextStep(describe_continuation(finished.waits), command, is_main=True, needs_purpose=True)
    if options.running:
        yield NextStep("See whom the deployment waits for", options.for_running("status"))


def _after_held_change(options: _Options) -> Iterator[NextStep]:
    yield NextStep("See why the node does not work", options.for_preset("diagnose"), is_main=True)
    if options.has_file and not options.invocation.is_name:
        purpose = "Correct the change in the preset, and only then deploy it"
        yield NextStep(purpose, options.for_retry(), is_main=True, needs_purpose=True)


def _after_failed_checks(options: _Options) -> Iterator[NextStep]:
    if options.running:
        yield NextStep("Recheck whether the network is reachable", options.for_running("check"))
        yield NextStep("Fix the cause, then finish the deployment", options.for_retry(), is_main=True)
    yield NextStep("Read the report", "bevel-tui report")


def _after_deployment(options: _Options) -> Iterator[NextStep]:
    yield NextStep("Watch the network", options.for_running("dashboard"), is_main=True)
    if options.running:
        yield NextStep("Recheck whether the network is reachable", options.for_running("check"))
    if options.has_file:
        compare = options.for_preset("plan --diff")
        yield NextStep("After you change the preset, see what a deployment would change", compare)
    yield NextStep("Read the report", "bevel-tui report")

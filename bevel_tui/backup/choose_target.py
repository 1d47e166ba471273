"""Find the cluster for a restore if the user names none. `decide.restore_target` has the rule. This module never writes."""

from __future__ import annotations

from bevel_tui.backup.backup_file import Backup
from bevel_tui.backup.decide.restore_target import TargetChoice, decide_target
from bevel_tui.backup.restore import find_saved_kubeconfig
from bevel_tui.clusters.kube.contexts import ContextChoice
from bevel_tui.clusters.operation import connect_cluster, evaluate_in
from bevel_tui.clusters.search_sites import search_sites
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.site_search import SiteSearch
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.text.shell import quoted


async def choose_target(backup: Backup, kubeconfig: str | None, command: str) -> ContextChoice:
    """Return the context in which the backup's organization runs now.

    `command` is the user's command line without `--context` and `--kubeconfig`, for the remedy. Raises BevelError.
    """
    saved_kubeconfig = find_saved_kubeconfig(backup)
    own = ContextChoice(backup.context, kubeconfig or saved_kubeconfig)
    default = None
    failure = None
    try:
        default = await _read_site(backup, own)  # unlike the search, this may ask the user to log in
    except BevelError as error:
        failure = error
    files = () if kubeconfig or not saved_kubeconfig else (saved_kubeconfig,)
    results = await search_sites(kubeconfig, SiteSearch(backup.network, files))
    choice = decide_target(backup, default, [result.site for result in results if result.error is None])
    if choice.obstacle is not None:
        raise _build_refusal(backup, choice, own, command)
    if choice.live is not None:
        return ContextChoice(choice.live.context, choice.live.kubeconfig)
    if failure is not None:
        raise failure
    return own


async def _read_site(backup: Backup, place: ContextChoice) -> NetworkSite:
    def read(running: ObservedState) -> NetworkSite:
        return running.placement.standings[backup.cluster].site

    async with connect_cluster(backup.cluster, place.context, place.kubeconfig) as access:
        return await evaluate_in(access, read, backup.network)


def _build_refusal(backup: Backup, choice: TargetChoice, own: ContextChoice, command: str) -> BevelError:
    def format_command(context: str, kubeconfig: str | None) -> str:
        option = f" --kubeconfig {quoted(kubeconfig)}" if kubeconfig else ""
        return f"{command} --context {quoted(context)}{option}"

    network = backup.network
    cluster = backup.cluster
    into_own = format_command(*own)
    if choice.obstacle == "dropped":
        problem = f"Network {network} has continued without cluster {cluster} since this backup was taken."
        remedy = f"To bring the cluster back, name it, then add it to the preset and deploy: {into_own}"
    elif choice.obstacle == "not-found":
        problem = f"Cluster {cluster} of network {network} has been replaced, but no context reaches its replacement."
        remedy = (
            "Restore access to the live cluster and try again, or name it with --context and --kubeconfig.\n"
            f"If it is lost and you want to move back, name the former cluster: {into_own}"
        )
    else:
        problem = f"The records of network {network} do not show which context has the live cluster {cluster}."
        commands = [format_command(site.context, site.kubeconfig) for site in choice.candidates]
        if all(site.context != own.context for site in choice.candidates):
            commands.append(into_own)
        remedy = "\n".join(["Run the command that names the cluster in which the nodes run:", *commands])
    return BevelError(Code.DESTRUCTIVE, f"{problem} Nothing was changed.", remedy=remedy)

"""The contexts through which this machine reaches a network: those of ``--context CLUSTER=CONTEXT``, or of a preset."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code


def use_contexts(network: Network, contexts: Iterable[str]) -> Network:
    """The Network with other contexts: ``CLUSTER=CONTEXT``, or ``CONTEXT`` if there is one cluster.

    These contexts come from the kubeconfig of the command, not from the one in the preset. Raises BevelError(USAGE)
    for a cluster that the Network does not have, for a cluster with two contexts, and for a context without a cluster
    if there are several. Contexts can contain ``=`` (ARNs do): the part before the first one is a cluster only if the
    Network has a cluster with that name.
    """
    chosen: dict[str, str] = {}
    names = [cluster.name for cluster in network.clusters]
    for option in contexts:
        cluster, context = _split_option(option, network.name, names)
        if cluster in chosen:
            raise _usage_error(f"--context specifies cluster {cluster} twice.", names)
        chosen[cluster] = context
    clusters = tuple(
        cluster.model_copy(update={"context": chosen[cluster.name], "kubeconfig": None})
        if cluster.name in chosen
        else cluster
        for cluster in network.clusters
    )
    return network.model_copy(update={"clusters": clusters}) if chosen else network


def _split_option(option: str, network: str, names: list[str]) -> tuple[str, str]:
    cluster, separator, context = option.partition("=")
    if not separator or cluster not in names:
        if len(names) != 1:
            raise _usage_error(f"--context {option} does not match a cluster in network {network}.", names)
        cluster = names[0]
        context = option
    if not context:
        raise _usage_error(f"--context specifies cluster {cluster} without a context.", names)
    return cluster, context


def use_access_of(preset: Network, deployed: Network) -> Network:
    """The deployed Network with what differs between its operators taken from a preset: the contexts and kubeconfigs of the
    clusters, the managed organizations, the settings of the checks, and where Vault's token is. Other edits of the preset do not count."""
    ways = {cluster.name: {"context": cluster.context, "kubeconfig": cluster.kubeconfig} for cluster in preset.clusters}
    is_managed = {organization.name: organization.managed for organization in preset.organizations}
    clusters = tuple(cluster.model_copy(update=ways.get(cluster.name)) for cluster in deployed.clusters)
    organizations = tuple(
        organization.model_copy(update={"managed": is_managed.get(organization.name, organization.managed)})
        for organization in deployed.organizations
    )
    vault = deployed.vault
    if vault is not None and preset.vault is not None:
        vault = vault.model_copy(update={"token": preset.vault.token})
    return deployed.model_copy(
        update={"clusters": clusters, "organizations": organizations, "probe": preset.probe, "vault": vault}
    )


def has_edits(preset: Network, deployed: Network, *, suspects_folders: bool = False) -> bool:
    """Whether a preset has changes that are not deployed. What it omits stays as it is, and is no change.

    Folders with code are not read. With `suspects_folders`, they count as changed.
    """
    deployed = resolve_defaults(deployed)
    wanted = resolve_defaults(use_recorded_domains(preset, (deployed,)), deployed)
    if not suspects_folders and (sources := platform(wanted.platform.type).sources()):
        wanted = sources.forget_versions(wanted)
        deployed = sources.forget_versions(deployed)
    return wanted.model_dump() != use_access_of(preset, deployed).model_dump()


def _usage_error(message: str, names: list[str]) -> BevelError:
    return BevelError(Code.USAGE, message, remedy=f"Use --context CLUSTER=CONTEXT; clusters: {', '.join(names)}.")

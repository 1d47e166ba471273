"""Choose the kubeconfig contexts for connecting to a network, from ``--context CLUSTER=CONTEXT`` or from a preset."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.free_names import free_name
from bevel_tui.network.model import Network
from bevel_tui.network.recorded_domains import use_recorded_domains
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code


def use_contexts(network: Network, contexts: Iterable[str]) -> Network:
    """Override the Network's contexts. Each item is ``CLUSTER=CONTEXT``, or just ``CONTEXT`` if there is only one
    cluster.

    These contexts are looked up in the command's kubeconfig, not the preset's. A context can contain ``=`` (ARNs do),
    so the part before the first ``=`` is treated as a cluster only if the Network has a cluster with that name.

    Raises BevelError(USAGE) if a cluster is unknown, is specified twice, or is omitted although there are several.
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


def use_sandbox_contexts(network: Network) -> Network:
    """Give each cluster a context of its own in a sandbox's kubeconfig. Where possible, that is the preset's."""
    taken = {cluster.context for cluster in network.clusters}
    contexts: dict[str, str] = {}
    for cluster in network.clusters:
        is_usable = cluster.context and cluster.context not in contexts.values()
        contexts[cluster.name] = cluster.context if is_usable else free_name(f"sandbox-{cluster.name}", taken)
        taken.add(contexts[cluster.name])
    return use_contexts(network, (f"{name}={context}" for name, context in contexts.items()))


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


def use_operator_settings(preset: Network, deployed: Network) -> Network:
    """Return the deployed Network with the operator-specific settings copied from a preset.

    These are the clusters' contexts and kubeconfigs, the managed organizations, the probe settings, the reference to
    the Vault token and the address of the exchange. All other edits in the preset are ignored.
    """
    connections = {
        cluster.name: {"context": cluster.context, "kubeconfig": cluster.kubeconfig} for cluster in preset.clusters
    }
    is_managed = {organization.name: organization.managed for organization in preset.organizations}
    clusters = tuple(cluster.model_copy(update=connections.get(cluster.name)) for cluster in deployed.clusters)
    organizations = tuple(
        organization.model_copy(update={"managed": is_managed.get(organization.name, organization.managed)})
        for organization in deployed.organizations
    )
    vault = deployed.vault
    if vault is not None and preset.vault is not None:
        vault = vault.model_copy(update={"token": preset.vault.token})
    consortium = deployed.consortium
    if consortium is not None and preset.consortium is not None:
        consortium = consortium.model_copy(update={"exchange": preset.consortium.exchange})
    own_settings = {"probe": preset.probe, "vault": vault, "consortium": consortium}
    return deployed.model_copy(update={"clusters": clusters, "organizations": organizations, **own_settings})


def has_edits(preset: Network, deployed: Network) -> bool:
    """Return whether a preset has changes that are not deployed yet. Omitted settings do not count as changes.

    Source code folders are not read.
    """
    deployed = resolve_defaults(deployed)
    wanted = resolve_defaults(use_recorded_domains(preset, (deployed,)), deployed)
    sources = platform(wanted.platform.type).sources()
    if sources:
        wanted = sources.forget_versions(wanted)
        deployed = sources.forget_versions(deployed)
    return wanted.model_dump() != use_operator_settings(preset, deployed).model_dump()


def _usage_error(message: str, names: list[str]) -> BevelError:
    return BevelError(Code.USAGE, message, remedy=f"Use --context CLUSTER=CONTEXT; clusters: {', '.join(names)}.")

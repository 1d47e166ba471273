"""Exchange bundles of public data, such as a genesis or a CA certificate, with other operators.

Bundles are needed when members of a network manage their own clusters.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.state.bundle_file import Bundle
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.handoff.bundle_import import Taken
    from bevel_tui.operations.deploy.handoff.create_keys import KeyChange, OrganizationKey
    from bevel_tui.plan.graph import Plan
    from bevel_tui.platforms.common.permanent_facts import PermanentFacts


async def hand_over(network: Network, receivers: Iterable[str], options: RunOptions | None = None) -> Bundle:
    """Create a bundle for `receivers`, which are other operators' organizations. The clusters only note the export.

    The bundle contains the data that those organizations need, as far as it is available yet.

    Raises BevelError: handoff-empty if nothing is available yet, step-failed if the data must not leave the cluster,
    or usage if the clusters run the network under other domains.
    """
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.recorded_domains import refuse_other_domains
    from bevel_tui.operations.deploy.handoff.bundle_export import make_bundle
    from bevel_tui.operations.deploy.inspection.read_running_network import read_recorded_state

    stored_state = await read_recorded_state(network, options or RunOptions())
    if stored_state is not None:
        refuse_other_domains(network, stored_state.applied)
    network = _read_versions(network, stored_state)
    recorded_state = None if stored_state is None else stored_state.after(network)
    plan = _build_plan(network, recorded_state)
    return await make_bundle(network, plan, receivers, options, recorded_state=recorded_state)


async def create_signing_keys(
    network: Network, change: KeyChange = "create", options: RunOptions | None = None
) -> tuple[OrganizationKey, ...]:
    """Create a signing key in the cluster of each managed organization that has none, and return the public keys.

    ``rotate`` replaces each key with one that it has signed, which the other operators accept by themselves. ``replace``
    creates an unrelated one, on which they must agree. Raises BevelError.
    """
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.operations.deploy.handoff.create_keys import create_keys
    from bevel_tui.operations.deploy.inspection.stored_preset import read_newest_preset

    options = options or RunOptions()
    known = network if network.consortium else await read_newest_preset(network, options.kubeconfig)
    return await create_keys(network, change, options, known.consortium.id if known and known.consortium else "")


def _read_versions(network: Network, recorded_state: PermanentFacts | None) -> Network:
    """Return the network with the versions that a deployment derives from its source folders."""
    from bevel_tui.operations.deploy.build_images import read_versions
    from bevel_tui.platforms.registry import platform

    network = read_versions(network)
    hooks = platform(network.platform.type).history_hooks()
    return network if recorded_state is None else hooks.keep_versions(recorded_state, network)


def open_bundle(path: Path, network: Network | None = None) -> Bundle:
    """Read a bundle and verify its digests. If `network` is given, also verify that the bundle belongs to it.

    Raises BevelError(handoff-refused) if verification fails or the bundle contains private material.
    """
    from bevel_tui.clusters.state.bundle_file import load_bundle
    from bevel_tui.operations.deploy.handoff.bundle_import import check_against_plan
    from bevel_tui.plan.observed.recorded_state_loader import read_bundled_state

    bundle = load_bundle(path)
    if network is not None:
        check_against_plan(network, _build_plan(network, read_bundled_state(bundle.memory, network)), bundle)
    return bundle


def _build_plan(network: Network, recorded_state: PermanentFacts | None) -> Plan:
    """Build the network's plan, taking its recorded state into account if there is any."""
    from bevel_tui.network.changes.permanent_facts import predict_facts
    from bevel_tui.plan.build import build

    return build(network, None if recorded_state is None else predict_facts(recorded_state, network))


async def take_over(network: Network, bundle: Bundle, options: RunOptions | None = None) -> Taken:
    """Store a bundle's data in this operator's clusters. A deployment waiting for it resumes automatically.

    Raises BevelError: handoff-refused if the plan does not need the data, or a cluster error.
    """
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.changes.permanent_facts import resolve_network
    from bevel_tui.network.consortium.terms import digest_terms, read_terms
    from bevel_tui.network.ownership import managed_organizations
    from bevel_tui.operations.deploy.handoff.bundle_import import store_bundle
    from bevel_tui.operations.deploy.inspection.read_running_network import read_recorded_state
    from bevel_tui.plan.observed.recorded_state_loader import is_described_by_preset, read_bundled_state

    own_state = await read_recorded_state(network, options or RunOptions())
    bundled_state = None if own_state else read_bundled_state(bundle.memory, network)
    recorded_state = own_state or bundled_state
    network = _read_versions(network, own_state)
    import_result = await store_bundle(network, _build_plan(network, recorded_state), bundle, options)
    notes = []
    if bundle.plan != digest_terms(read_terms(resolve_network(network, recorded_state))):
        notes.append("The sender's preset may differ from yours in the common terms. Compare the two presets.")
    if own_state is None and not is_described_by_preset(bundled_state, managed_organizations(network)):
        notes.append(
            "This network existed before you joined it, so start the deployment now. If a run is already waiting, "
            "restart it."
        )
    return replace(import_result, notes=tuple(notes))

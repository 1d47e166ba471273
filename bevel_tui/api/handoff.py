"""Exchange bundles with members who manage their own clusters."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui.api.documents import plan

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.state.bundle_file import Bundle
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.handoff.bundle_import import Taken
    from bevel_tui.plan.graph import Plan
    from bevel_tui.platforms.common.permanent_facts import PermanentFacts


async def hand_over(network: Network, receivers: Iterable[str], options: RunOptions | None = None) -> Bundle:
    """Collect the finished material for organizations of other operators into a bundle. Clusters are only read.

    Raises BevelError: handoff-empty if nothing is finished yet, step-failed for material that must not leave the
    cluster.
    """
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.operations.deploy.handoff.bundle_export import make_bundle
    from bevel_tui.operations.deploy.read_running_network import read_past

    stored_past = await read_past(network, options or RunOptions())
    past = None if stored_past is None else stored_past.after(network)
    return await make_bundle(network, _after(network, past), receivers, options, agreed=_agreed(network), past=past)


def open_bundle(path: Path, network: Network | None = None) -> Bundle:
    """Read a bundle and verify its digests. With a Network, also verify that the bundle belongs to it.

    Raises BevelError(handoff-refused), also for bundles with private material.
    """
    from bevel_tui.clusters.state.bundle_file import load_bundle
    from bevel_tui.operations.deploy.handoff.bundle_import import check_against_plan
    from bevel_tui.plan.running.past import read_bundled_past

    bundle = load_bundle(path)
    if network is not None:
        check_against_plan(network, _after(network, read_bundled_past(bundle.memory, network)), bundle)
    return bundle


def _after(network: Network, past: PermanentFacts | None) -> Plan:
    """The plan of a network, based on its past if it has one."""
    from bevel_tui.network.permanent_facts import predict_facts
    from bevel_tui.plan.build import build

    return build(network, None if past is None else predict_facts(past, network))


async def take_over(network: Network, bundle: Bundle, options: RunOptions | None = None) -> Taken:
    """Store a bundle's material in this operator's clusters. A deployment that waits for it continues by itself.

    Raises BevelError(handoff-refused) for material that the plan does not need, and errors of clusters.
    """
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.operations.deploy.handoff.bundle_import import store_bundle
    from bevel_tui.operations.deploy.read_running_network import read_past
    from bevel_tui.plan.running.past import read_bundled_past

    own_past = await read_past(network, options or RunOptions())
    past = own_past or read_bundled_past(bundle.memory, network)
    import_result = await store_bundle(network, _after(network, past), bundle, options, agreed=_agreed(network))
    if own_past is None and past is not None:
        note = (
            "This network existed before you joined it: start the deployment now. If a run is already waiting, "
            "restart it."
        )
        return replace(import_result, notes=(*import_result.notes, note))
    return import_result


def _agreed(network: Network) -> str:
    """The plan id that is the same for all operators."""
    from bevel_tui.network.ownership import seen_by_all

    return plan(seen_by_all(network)).id

"""Export the public material that other operators are waiting for as a bundle, for those who have no exchange.

Only final material is exported. For example, the list of static nodes is not complete until the last node has added
itself. A handoff therefore counts as ready only when the releases that it depends on are deployed and all their objects
are ready.
"""

from __future__ import annotations

import contextlib
from collections.abc import Iterable, Mapping
from contextlib import aclosing
from dataclasses import dataclass

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.endpoint_addresses import find_address, read_gateway_addresses
from bevel_tui.clusters.exchange.inbox import Inbox
from bevel_tui.clusters.exchange.signing_keys import read_key
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.operation import evaluate_in_context
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.state.bundle_file import Bundle, Item, declared_private, item_of
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.network.changes.history import OWN_KEYS, RecordedState, to_data
from bevel_tui.network.changes.permanent_facts import resolve_network
from bevel_tui.network.consortium.shared_record import RUNNING_PRESET, remove_own_settings
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.model import Network
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.network.save import dump_record
from bevel_tui.operations.connections import explain_api_errors, open_clusters
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.handoff.bundle_content import BundleSigner, NeededMaterial, ReadyMaterial, build_bundle
from bevel_tui.operations.deploy.install.handoff_step import source_object
from bevel_tui.operations.deploy.run.reachability_interface import Reachability
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.steps.step_actions import inspect_objects
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.cluster_view import ObservedClusterView
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.observed.recorded_state_loader import is_described_by_preset
from bevel_tui.plan.ownership import list_own_clusters
from bevel_tui.plan.step_queries import get_gateway_of
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.records.commands import DEPLOY, next_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import (
    AddressStep,
    DnsStep,
    HandoffStep,
    KeysStep,
    NamespaceStep,
    ObjectRef,
    ReleaseStep,
    SecretStep,
    Step,
)


async def make_bundle(
    network: Network,
    plan: Plan,
    receivers: Iterable[str],
    options: RunOptions | None = None,
    *,
    recorded_state: RecordedState | None = None,
    parts: Backends | None = None,
) -> Bundle:
    """Return a bundle with all material that is ready for the organizations in `receivers`, signed in a consortium.

    `recorded_state` is the network's recorded state, which organizations that join later need. The clusters note that
    the material has been exported, if the user may write to them.

    Raises BevelError with USAGE for invalid organization names, HANDOFF_EMPTY if nothing is ready, STEP_FAILED if the
    material contains private data, or the code of a cluster error.
    """
    needed = NeededMaterial.find(network, plan, managed_organizations(network), _check_receivers(network, receivers))
    names = ", ".join(needed.receivers)
    is_signed = network.consortium is not None  # its terms are always worth sending
    if not (needed.exports or needed.reported or needed.facts or needed.past or is_signed):
        remedy = f"`{next_command('plan --as ORG').spell()}` shows what material each organization is waiting for."
        raise BevelError(Code.USAGE, f"{names} needs no material from you.", remedy=remedy)
    options = options or RunOptions()
    parts = parts or Backends()
    async with open_clusters(network, list_own_clusters(network), options.kubeconfig, parts.connect) as clusters:
        with explain_api_errors(next(iter(clusters.values())).client):
            ready = await _BundleReader(plan, clusters, parts.reach(network, options)).read_material(needed)
            memory = share_record(recorded_state) if is_record_needed(network, needed, recorded_state) else {}
            bundle = build_bundle(resolve_network(network, recorded_state), needed, ready, memory)
            inbox = Inbox(network, (access.client for access in clusters.values()))
            if network.consortium is not None:
                bundle = await _sign_as_deployed(network, clusters, inbox, bundle)
            elif ready == ReadyMaterial():
                details = tuple(f"not ready: {name}" for name in bundle.pending)
                raise BevelError(Code.HANDOFF_EMPTY, f"Nothing is ready for {names} yet.", details=details)
        with contextlib.suppress(ApiError):
            await inbox.store(lambda content: _note_export(content, bundle))
    return bundle


def is_record_needed(network: Network, needed: NeededMaterial, recorded_state: RecordedState | None) -> bool:
    """Return whether a receiver without records needs the sender's to plan what the bundle delivers."""
    if recorded_state is None:
        return False
    if network.consortium is not None or not is_described_by_preset(recorded_state, needed.receivers):
        return True
    # A ledger can have other steps than a new one, such as updates from the time when it had only one operator.
    try:
        planned_ids = {step.id for step in build(network).steps}
    except BevelError:  # the preset is only valid with the settings of the running network
        return True
    return any(step.id not in planned_ids for step in (*needed.exports, *needed.reported))


def share_record(recorded_state: RecordedState | None) -> dict[str, str]:
    """Return the recorded state for a bundle, without this operator's progress, files and own settings."""
    if recorded_state is None:
        return {}
    shared = {key: text for key, text in to_data(recorded_state).items() if key not in OWN_KEYS}
    # new members need the current version, not the founding one
    return remove_own_settings(shared | {RUNNING_PRESET: dump_record(recorded_state.deployed)}, recorded_state.applied)


async def read_signing_keys(
    network: Network, clusters: Mapping[str, ConnectedCluster], names: Iterable[str]
) -> dict[str, SigningKey]:
    """Return the keys of the named organizations. Raises ApiError, or BevelError if one is missing."""
    keys = {}
    for organization in (find_organization(network, name) for name in names):
        key = await read_key(clusters[organization.cluster].client, network, organization)
        if key is None:
            message = f"{organization.name} has no signing key in cluster {organization.cluster}."
            raise BevelError(Code.SIGNING_KEY, message)
        keys[organization.name] = key
    return keys


async def _sign_as_deployed(
    network: Network, clusters: Mapping[str, ConnectedCluster], inbox: Inbox, bundle: Bundle
) -> Bundle:
    """Sign a bundle with the terms of the last deployment, which must be those of the preset."""
    await inbox.read()
    statements = [inbox.received.signed[name] for name in bundle.senders if name in inbox.received.signed]
    newest = max(statements, key=lambda statement: statement.created, default=None)
    if newest is None or newest.revision is None or newest.revision.digest != bundle.plan:
        message = "You have not deployed this preset yet."
        raise BevelError(Code.HANDOFF_EMPTY, message, remedy=advise("Deploy it first: ", DEPLOY))
    signer = BundleSigner(
        str(newest.consortium), newest.revision, await read_signing_keys(network, clusters, bundle.senders)
    )
    return signer.sign(bundle, after=newest.created)


def _note_export(content: ReceivedContent, bundle: Bundle) -> None:
    if bundle.signatures:  # so that the next bundle is dated later
        content.add(bundle.select_for(bundle.senders))
    for name in content.unexported.keys() & bundle.receivers:
        content.unexported[name] = [step_id for step_id in content.unexported[name] if step_id in bundle.pending]
    for name in content.open_work.keys() & bundle.senders:
        unsent = tuple(receiver for receiver in content.open_work[name].unsent if receiver not in bundle.receivers)
        content.open_work[name] = content.open_work[name].model_copy(update={"unsent": unsent})


def _check_receivers(network: Network, names: Iterable[str]) -> set[str]:
    receiver_names = set(names)
    organizations = {organization.name: organization for organization in network.organizations}
    unknown = receiver_names - set(organizations)
    if unknown or not receiver_names:
        message = f"Network {network.name} has no organization {', '.join(sorted(unknown))}."
        raise BevelError(
            Code.USAGE,
            message if unknown else "The handoff bundle needs a receiving organization.",
            remedy=f"Choose one of: {', '.join(organizations)}.",
        )
    own_organizations = sorted(name for name in receiver_names if organizations[name].managed)
    if own_organizations:
        raise BevelError(
            Code.USAGE,
            f"You deploy {', '.join(own_organizations)} yourself, so it does not need a handoff bundle.",
            remedy="Specify your organizations with --as ORG, or set `managed: false` for the others.",
        )
    return receiver_names


async def read_item(plan: Plan, clusters: Mapping[str, ConnectedCluster], step: HandoffStep) -> Item | None:
    """Return the content of a handoff whose dependencies are done, or None if it has none. Raises BevelError or ApiError."""
    source = await source_object(clusters[step.cluster], step)
    return None if source is None else item_of(step, source, declared_private(plan.steps, step))


async def read_addresses(
    plan: Plan, clusters: Mapping[str, ConnectedCluster], needed: NeededMaterial
) -> dict[str, str]:
    """Return the needed addresses that are known, by cluster. Raises ApiError."""
    addresses = {}
    for fact in needed.facts:
        name = str(fact.cluster)
        with contextlib.suppress(BevelError):
            addresses[name] = await find_address(fact, name, clusters[name].client, plan)
    return addresses


def _is_ready(running: ObservedState, name: str, step: ReleaseStep | NamespaceStep | SecretStep | KeysStep) -> bool:
    if isinstance(step, NamespaceStep):
        return running.namespace(name, step.namespace).manifest is not None
    if not isinstance(step, ReleaseStep):
        return running.get(name, ObjectRef("v1", "Secret", step.name, step.namespace)) is not None
    cluster = ObservedClusterView(running, name)
    records = cluster.records(str(step.namespace), step.release)
    return bool(records) and records[-1].status == "deployed" and inspect_objects(cluster, step) == ("", True)


@dataclass(frozen=True, slots=True)
class _BundleReader:
    """Reads the material for a bundle from this operator's clusters."""

    plan: Plan
    clusters: Mapping[str, ConnectedCluster]
    reach: Reachability

    async def read_material(self, needed: NeededMaterial) -> ReadyMaterial:
        """Return all material that is ready. Raises ApiError, or BevelError if the material contains private data."""
        material = ReadyMaterial(addresses=await read_addresses(self.plan, self.clusters, needed))
        own_steps = {step.id: step for step in self.plan.steps if step.managed}
        for step in needed.exports:
            are_done = [await self._is_done(own_steps[need]) for need in step.needs if need in own_steps]
            if all(are_done) and (item := await read_item(self.plan, self.clusters, step)):
                material.items[step.id] = item
        material.done = {step.id for step in (*needed.reported, *needed.past) if await self._is_done(step)}
        return material

    async def _is_done(self, step: Step) -> bool:
        """Return whether a local step is done, so that other operators can rely on it.

        Raises BevelError or ApiError.
        """
        client = self.clusters[step.cluster].client
        match step:
            case ReleaseStep() | NamespaceStep() | SecretStep() | KeysStep():
                return await evaluate_in_context(client, lambda now: _is_ready(now, client.context, step))
            case AddressStep():
                return bool(await read_gateway_addresses(client, step))
            case DnsStep():
                return await self._is_domain_ready(step)
        return True

    async def _is_domain_ready(self, step: DnsStep) -> bool:
        access = self.clusters[step.cluster]
        addresses = await read_gateway_addresses(access.client, get_gateway_of(self.plan.steps, step))
        if not addresses:
            return False
        async with aclosing(self.reach.gate(access, step, addresses, wait_timeout=0)) as states:
            return (await anext(states)).ready

"""Decide whether a bundle of a consortium counts, from the preset's keys and the bundles that were accepted before.

This needs no plan, so a bundle is judged in the same way whichever preset its sender has deployed. What a plan takes from
it is filtered when it is used (`ReceivedContent.source`). This module does no I/O.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Iterator
from dataclasses import replace

from bevel_tui.clusters.state.bundle_file import MAX_ITEMS, Bundle, bundle_error
from bevel_tui.clusters.state.received_bundles import MAX_STORED, ReceivedContent, read_chain_id
from bevel_tui.network.consortium import signatures
from bevel_tui.network.consortium.signatures import Signature
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.observed.recorded_state_loader import list_genesis_names, read_bundled_state
from bevel_tui.platforms.common.chain_id import find_chain_id
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.effects import GENESIS, Effect, Fact
from bevel_tui.records.errors import BevelError
from bevel_tui.text.address_names import is_ipv4
from bevel_tui.text.printable import printable

_ASK_FOR_BUNDLE = "Ask the sender to deploy again, or to export a new bundle."
#: the part of the record that is kept free for what this operator notes itself
_RESERVED_BYTES = 150_000


def verify_bundle(network: Network, bundle: Bundle, received: ReceivedContent, allowed: Collection[str] = ()) -> Bundle:
    """Return the part of a signed bundle that is for this operator, with only the keys that were verified.

    `bundle` must have passed `check_bundle`. `allowed` are the user's consents. Raises BevelError.
    """
    consortium = network.consortium
    if consortium is None:
        remedy = "Use the preset that the operators have agreed on, which has their keys."
        raise bundle_error("The bundle is signed, but your preset has no `consortium` section", remedy=remedy)
    if not bundle.signatures or bundle.revision is None:
        raise _reject("it is not signed")
    if (bundle.consortium, bundle.network, bundle.platform) != (consortium.id, network.name, network.platform.type):
        raise _reject(f"it belongs to another network or ledger ({printable(bundle.network)}, ID {bundle.consortium})")
    senders = [_find_sender(network, name) for name in bundle.senders]
    verified = {sender.name: _verify_signature(bundle, sender, received) for sender in senders}
    for reason in _list_foreign_claims(network, bundle, senders):
        raise _reject(reason)
    content = bundle.select_for(managed_organizations(network)).model_copy(update={"signatures": verified})
    _refuse_excess(content, received)
    read_bundled_state(content.memory, network)
    refuse_other_ledger(network, content, received, allowed)
    return content


def is_signed_with_other_key(network: Network, bundle: Bundle) -> bool:
    """Return whether a bundle claims to be for this ledger, and from a key that the preset does not have."""
    keys = {organization.name: organization.signing_key for organization in network.organizations}
    is_ours = network.consortium is not None and bundle.consortium == network.consortium.id
    return is_ours and any(keys.get(name) not in signature.keys for name, signature in bundle.signatures.items())


def _reject(reason: str, remedy: str = _ASK_FOR_BUNDLE) -> BevelError:
    return bundle_error(f"The bundle is rejected, because {reason}", remedy=remedy)


def _find_sender(network: Network, name: str) -> Organization:
    sender = next((organization for organization in network.organizations if organization.name == name), None)
    if sender is None or sender.signing_key is None:
        raise _reject(f"your preset has no signing key for {printable(name)}", "Use the preset that was agreed on.")
    return sender


def _verify_signature(bundle: Bundle, sender: Organization, received: ReceivedContent) -> Signature:
    name = sender.name
    claimed = bundle.signatures.get(name)
    key = str(sender.signing_key)
    signature = claimed and signatures.verify_bundle(claimed, key, str(bundle.consortium), name, bundle.digest)
    if signature is None:
        remedy = f"If {name} has a new key, confirm it over a channel that you trust, and put it into the preset."
        raise _reject(f"it is not signed with the key that your preset has for {name}", remedy)
    earlier = received.signed.get(name)
    if earlier is not None and earlier.signatures[name].keys[-1] not in signature.keys:
        raise _reject(f"it is signed with a key that {name} has replaced")
    # the owner of a replaced key may have dated its last bundle ahead
    if earlier is not None and bundle.created < earlier.created and signature.keys == earlier.signatures[name].keys:
        raise _reject(f"it is older than the one that {name} created at {earlier.created:%Y-%m-%d %H:%M:%S} UTC")
    return signature


def _refuse_excess(content: Bundle, received: ReceivedContent) -> None:
    """Raise BevelError for a bundle that would keep this operator from storing or numbering its own."""
    afterwards = replace(received, signed=dict(received.signed))
    afterwards.add(content)
    if len(content.items) > MAX_ITEMS or afterwards.count_bytes() > MAX_STORED - _RESERVED_BYTES:
        raise _reject("it does not fit into the cluster's record, together with the other bundles")
    # Successors need higher numbers. This limit leaves room for them, because it rises faster than presets change.
    if content.revision is not None and content.revision.number > time.time():
        raise _reject("its preset has an impossible number")


def _list_foreign_claims(network: Network, bundle: Bundle, senders: Collection[Organization]) -> Iterator[str]:
    """Yield a reason for each statement about an object, step or cluster that is not the senders'."""
    namespaces = {namespace_of(network, sender) for sender in senders}
    clusters = {sender.cluster for sender in senders}
    for item in bundle.items:
        if item.source.namespace not in namespaces:
            yield f"it speaks for another organization: {printable(item.handoff)}"
    for step_id in bundle.done:
        if is_foreign_step(network, step_id, bundle.senders):
            yield f"it speaks for another organization: {printable(step_id)}"
    for cluster, address in bundle.addresses.items():
        if cluster not in clusters or not is_ipv4(address):
            yield f"it has an invalid address, or that of another organization's cluster: {printable(cluster)}"


def is_foreign_step(network: Network, step_id: str, senders: Collection[str]) -> bool:
    """Return whether a step's ID places it outside the senders' clusters, or in another organization's namespace."""
    cluster, _, rest = step_id.partition("/")
    residents = [organization for organization in network.organizations if organization.cluster == cluster]
    foreign_namespaces = {namespace_of(network, one) for one in residents if one.name not in senders}
    return all(one.name not in senders for one in residents) or rest.partition("/")[0] in foreign_namespaces


def refuse_other_ledger(network: Network, bundle: Bundle, received: ReceivedContent, allowed: Collection[str]) -> None:
    """Raise BevelError if a genesis in the bundle has another chain ID than the preset, or replaces a different one."""
    stated_id = find_chain_id(network)
    genesis_id = read_chain_id(bundle.items)
    if stated_id and genesis_id and stated_id != genesis_id:
        raise bundle_error(
            "The handoff bundle is for another chain",
            f"its genesis has chain ID {genesis_id}, but the preset has {stated_id}",
            remedy=f"If the sender confirms that this is your chain, set `platform.chain_id: {genesis_id}` in the "
            "preset, and import the bundle again.",
        )
    loss_gate.enforce(loss_gate.evaluate(compare_genesis(network, bundle, received), allowed))


def compare_genesis(network: Network, bundle: Bundle, received: ReceivedContent) -> list[Effect]:
    """Return an effect for each genesis in the bundle that would replace a previously received one.

    The digest of a genesis identifies its ledger, so a different digest means a different ledger.
    """
    genesis_names = list_genesis_names(network)
    return [
        Effect(
            action="import-bundle",
            subject=f"{item.source.kind} {item.source.name}",
            consents=frozenset({GENESIS}),
            name=GENESIS,
            facts=Fact.NONE if item.sha256 == earlier.sha256 else Fact.OTHER_CONTENT,
        )
        for item in bundle.items
        if item.source.name in genesis_names and (earlier := received.find_item(item.handoff, bundle.senders))
    ]

"""Find the Tesseras that start, or have started, with an empty database beside an existing chain."""

from __future__ import annotations

from bevel_tui.network.ledger.damage_marks import has_replaced_payloads, is_payload_claim, select_claims
from bevel_tui.network.ledger.services import list_private_stores
from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.observed_state import ObservedState, select_each
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep


def list_payload_holders(proposal: Proposal) -> dict[LedgerNode, ReleaseStep]:
    """Return this operator's nodes that had a Tessera in the last complete deployment, and still have it."""
    facts = proposal.former_state
    if facts is None or not (facts.is_complete or facts.completed is not None):
        return {}
    former_ids = {node.id for node in _list_holders(facts.deployed)}
    steps = {step.id: step for step in select_releases(proposal.plan.steps) if step.id in former_ids}
    holders = {node: steps[node.id] for node in _list_holders(proposal.network) if node.id in steps}
    return {node: step for node, step in holders.items() if proposal.running.is_own(step)}


def list_emptied_stores(proposal: Proposal, running: ObservedState) -> dict[LedgerNode, ReleaseStep]:
    """Return the nodes whose Tessera has lost its claim, or has a new one on which the loss is not stored yet."""
    holders = list_payload_holders(proposal)
    return {node: holders[node] for node in select_each(lambda node: _is_emptied(running, holders[node]), holders)}


def _list_holders(network: Network) -> list[LedgerNode]:
    return [node for store in list_private_stores(network) if store.is_divided for node in store.holders]


def _is_emptied(running: ObservedState, step: ReleaseStep) -> bool:
    namespace = running.namespace(step.cluster, step.namespace)
    names = [ref.name for ref in list_rendered(step, "StatefulSet")]
    claims = select_claims(map(KubeObject, namespace.claims), namespace.name, names)
    if not any(map(is_payload_claim, claims)):
        return True
    key_names = {product.ref.name for product in step.produces}
    keys = [secret for secret in map(KubeObject, namespace.secrets) if secret.name in key_names]
    return any(has_replaced_payloads(claim, [*claims, *keys]) for claim in claims)

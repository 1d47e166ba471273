"""Nodes that a deployment would start without their volumes, so that they begin a new ledger beside the old one.

So does a sole validator with a volume from a backup, from that backup's last block on. A single node catches up.
 Validators that can make blocks alone, and most of the nodes that order transactions, do not.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from itertools import compress

from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.plan.running.questions import NewestBlocks
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.platforms.common.adoption_records import AdoptedNamespace
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.labels import RESTORED
from bevel_tui.records.objects import (
    get_annotations,
    get_name,
)
from bevel_tui.records.steps import (
    Endpoint,
    ReleaseStep,
    Step,
)
from bevel_tui.records.text.shell import quoted

#: the value for ``--allow-destructive`` that starts a sole validator with a volume from a backup
OLDER_VOLUME = "older-volume"


def list_new_ledgers(proposal: Proposal) -> list[Effect]:
    """Return the start of nodes that would begin a new ledger while others have the old one."""
    if proposal.former_state is None or proposal.was_deployed or GENESIS in proposal.command.allowed:
        return []
    orderers = list_orderers(proposal)
    absent = _list_absent(proposal, orderers)
    if absent and len(absent) * 2 >= len(orderers):
        return list_lost_majority(proposal, absent, len(orderers))
    return _list_sole_validators(proposal, proposal.former_state.applied)


def list_orderers(proposal: Proposal) -> list[ReleaseStep]:
    """Return the deployed nodes of the plan whose blocks a leader remembers."""
    former_ids = {step.id for step in proposal.former_steps}
    orderers = []
    for step in proposal.plan.steps:
        if isinstance(step, ReleaseStep) and step.id in former_ids and list_consensus_sets(step):
            node = find_consensus_container(step.chart)
            if node is not None and node.consensus is not None and node.consensus.lost is not None:
                orderers.append(step)
    return orderers


def list_lost_majority(proposal: Proposal, absent: Sequence[ReleaseStep], total: int) -> list[Effect]:
    """Return the start of the `absent` orderers, if another organization's nodes have the ledger."""
    steps = [step for step in proposal.plan.steps if isinstance(step, ReleaseStep)]
    nodes = {(step.cluster, ref) for step in steps for ref in step.stores_in}
    homes = {(step.cluster, step.namespace) for step in absent}
    others = [
        step
        for step in steps
        if (step.cluster, step.namespace) not in homes
        and any((step.cluster, item.ref) in nodes for item in step.expects)
    ]
    holders = _list_installed(proposal, others)
    if not holders:
        return []
    names = ", ".join(step.release for step in absent)
    subject = (
        f"{len(absent)} of {total} nodes that order transactions ({names}) have no volumes, but {holders[0].release} in "
        f"cluster {holders[0].cluster} has the old ledger."
    )
    return [_describe_new_ledger(proposal, absent[0], subject)]  # orderers cannot take their blocks from the holders


def _list_sole_validators(proposal: Proposal, applied: Network) -> list[Effect]:
    """Return the start of validators that make blocks alone, if another node has blocks that their volumes lack."""
    majority = platform(proposal.network.platform.type).checks().majority
    if majority is None or majority(applied) != 1:
        return []
    nodes, validator_ids = list_reachable_nodes(proposal.network, proposal.plan.steps), list_founder_validators(applied)
    validators = [step for step in nodes if step.id in validator_ids]
    installed = _list_installed(proposal, validators, ("uninstalled", "uninstalling", "pending-install", "failed"))
    backups = {step.id: _find_backup_time(proposal, step) for step in validators if step not in installed}
    absent = [s for s in validators if s.id in backups and (backups[s.id] or not proposal.running.claims_of(s))]
    other_nodes = _list_installed(proposal, [step for step in nodes if step not in absent]) if absent else []
    if not other_nodes or not has_same_genesis(proposal, absent[0], other_nodes):
        return []
    node_ids = tuple(step.id for step in other_nodes)
    newest = proposal.running.answer(NewestBlocks(node_ids, proposal.network, proposal.plan.steps))
    highest = max(other_nodes, key=lambda step: newest.get(step.id, 0))
    if not newest.get(highest.id):
        return []
    holder = f"{highest.release} in cluster {highest.cluster}"
    effects = []
    for step in absent:
        lack = f"has a volume from the backup of {backups[step.id]}" if backups[step.id] else "has no volume"
        subject = f"Validator {step.release} {lack}, but {holder} has the ledger up to block {newest[highest.id]}."
        effect = _describe_new_ledger(proposal, step, subject, holder)
        if backups[step.id]:
            effect = replace(effect, name=OLDER_VOLUME, consents=effect.consents | {OLDER_VOLUME})
        effects.append(effect)
    return effects


def _find_backup_time(proposal: Proposal, step: ReleaseStep) -> str:
    """Return the time of the backup from which a volume comes that no node has opened since. Empty for other volumes."""
    claims = (proposal.running.find(step.cluster, ref) or {} for ref in proposal.running.claims_of(step))
    return max((get_annotations(claim).get(RESTORED, "") for claim in claims), default="")


def _describe_new_ledger(proposal: Proposal, step: ReleaseStep, subject: str, holder: str = "") -> Effect:
    """`holder` is a node from which the old ledger can continue."""
    return Effect(
        action="begin-ledger",
        subject=subject,
        cluster=step.cluster,
        namespace=str(step.namespace),
        organization=step.organization or "",
        consents=frozenset({GENESIS}),
        name=GENESIS,
        holder=holder,
        words={"context": quoted(proposal.running.clusters[step.cluster].context)},
    )


def _list_absent(proposal: Proposal, steps: Sequence[ReleaseStep]) -> list[ReleaseStep]:
    """Return this operator's nodes that have neither a release nor a volume."""
    installed = _list_installed(proposal, steps)
    return [step for step in steps if step not in installed and not proposal.running.claims_of(step)]


def _list_installed(
    proposal: Proposal, steps: Sequence[ReleaseStep], ignored: Collection[str] = ()
) -> list[ReleaseStep]:
    """Return the steps that have a release whose status is not `ignored`. Those of other operators count as installed."""

    def is_installed(step: ReleaseStep) -> bool:
        if not step.managed or step.cluster not in proposal.running.clusters:
            return True
        revisions = proposal.running.revisions(step)
        return bool(revisions) and revisions[-1].status not in ignored

    return list(compress(steps, apply_to_each(is_installed, steps)))


def list_reachable_nodes(network: Network, steps: Iterable[Step]) -> list[ReleaseStep]:
    """Return the nodes that can be asked for their newest block from this machine."""
    return [step for step in steps if isinstance(step, ReleaseStep) and list_transaction_endpoints(network, step)]


def list_founder_validators(network: Network) -> set[str]:
    """Return the ids of the steps of the founder's validators."""
    first = founder(network)
    return {
        release_id(first.cluster, namespace_of(network, first), release.name)
        for release in releases(network, first)
        if release.role == "validator"
    }


def list_transaction_endpoints(network: Network, step: ReleaseStep) -> list[Endpoint]:
    """Return the endpoints at which clients send transactions to a node."""
    probe = platform(network.platform.type).checks().transaction_probe
    return [endpoint for endpoint in step.endpoints if endpoint.probe == probe and endpoint.exposed]


def has_same_genesis(proposal: Proposal, validator: ReleaseStep, other_nodes: Iterable[ReleaseStep]) -> bool:
    """Whether the validator's namespace has the genesis of the other nodes. One that cannot be read counts as the same."""
    running, adoption = proposal.running, platform(proposal.network.platform.type).adoption()
    if adoption is None:
        return False

    def find_genesis(cluster: str, namespace: str) -> frozenset[str]:
        maps = {get_name(each): each.get("data") or {} for each in running.list(cluster, "v1", "ConfigMap", namespace)}
        return adoption.shared(AdoptedNamespace(cluster=cluster, namespace=namespace, releases=(), config_maps=maps))

    own_genesis, readable = find_genesis(validator.cluster, str(validator.namespace)), []
    for place in {
        (step.cluster, str(step.namespace)) for step in other_nodes if step.managed and step.cluster in running.clusters
    }:
        with contextlib.suppress(BevelError):
            readable.append(find_genesis(*place))
    return bool(own_genesis) and (not readable or any(own_genesis & genesis for genesis in readable))

"""Detect nodes that would start a second ledger because a deployment starts them without their volumes.

An ordinary node without a volume simply catches up with the others. However, a validator that can produce blocks alone
starts a new ledger, and so does a majority of the ordering nodes. A sole validator also starts a second ledger if its
volume was restored from a backup, because it forks at the backup's last block.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from bevel_tui.network.model import Network
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.node_roles import find_consensus_container, list_consensus_sets
from bevel_tui.plan.observed.observed_state import select_each
from bevel_tui.plan.observed.questions import NewestBlocks
from bevel_tui.plan.observed.stored_records import read_backup_time
from bevel_tui.plan.step_queries import list_founder_ids, list_rendered, select_releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import GENESIS, Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import Endpoint, ReleaseStep, Step
from bevel_tui.records.text.shell import quoted

#: the ``--allow-destructive`` value that permits starting a node with a volume that may lack the newest data
OLDER_VOLUME = "older-volume"


def list_new_ledgers(proposal: Proposal) -> list[Effect]:
    """Return effects for the nodes that would start a new ledger while other nodes still have the old one."""
    if proposal.former_state is None or proposal.was_deployed or GENESIS in proposal.command.allowed:
        return []
    return list_lost_channels(proposal) or _list_sole_validators(proposal, proposal.former_state.applied)


def list_lost_channels(proposal: Proposal) -> list[Effect]:
    """Return an effect if half or more of the ordering nodes have no volumes, while other nodes have the ledger."""
    orderers = list_orderers(proposal)
    absent = _list_absent(proposal, orderers)
    if absent and len(absent) * 2 >= len(orderers):
        return list_lost_majority(proposal, absent, len(orderers))
    return []


def list_orderers(proposal: Proposal) -> list[ReleaseStep]:
    """Return the plan's ordering nodes that were also part of the previous deployment.

    Only nodes whose block height is tracked by a leader are included.
    """
    previous_ids = {step.id for step in proposal.former_steps}
    voters = [s for s in select_releases(proposal.plan.steps) if s.id in previous_ids and list_consensus_sets(s)]
    return [step for step in voters if find_loss_pattern(step) is not None]


def find_loss_pattern(step: ReleaseStep) -> str | None:
    """Return the pattern of the error that a release's node exits with when it has lost blocks."""
    node = find_consensus_container(step.chart)
    return None if node is None or node.consensus is None else node.consensus.lost


def list_lost_majority(proposal: Proposal, absent: Sequence[ReleaseStep], total: int) -> list[Effect]:
    """Return an effect for starting the `absent` orderers, if other nodes have the ledger, even stopped ones."""
    homes = {(step.cluster, step.namespace) for step in absent}
    others = [step for step in _list_storing_nodes(proposal) if (step.cluster, step.namespace) not in homes]
    holders = _list_installed(proposal, others)
    holders = holders or select_each(lambda step: _has_used_volume(proposal, step), _list_storing_nodes(proposal))
    if not holders:
        return []
    names = ", ".join(step.release for step in absent)
    subject = (
        f"{len(absent)} of {total} ordering nodes ({names}) have no volumes, but {holders[0].release} in "
        f"cluster {holders[0].cluster} has the old ledger."
    )
    return [_describe_new_ledger(proposal, absent[0], subject)]  # orderers cannot fetch their blocks from these nodes


def _has_used_volume(proposal: Proposal, step: ReleaseStep) -> bool:
    """Return whether a node has a volume from a complete deployment or a backup, rather than from a first attempt."""
    running = proposal.running
    refs = running.claims_of(step) if running.is_own(step) else ()
    claims = [running.find(step.cluster, ref) or {} for ref in refs]
    return any(fingerprints.read_mark(claim)[0] or read_backup_time(claim) for claim in claims)


def _list_sole_validators(proposal: Proposal, applied: Network) -> list[Effect]:
    """Return effects for validators that can produce blocks alone but have fewer blocks than another node."""
    majority = platform(proposal.network.platform.type).checks().majority
    if majority is None or majority(applied) != 1:
        return []
    nodes = list_reachable_nodes(proposal.network, proposal.plan.steps)
    behind = _list_validators_behind(proposal, nodes, list_founder_ids(applied, "validator"))
    if not behind:
        return []
    other_nodes = _list_installed(proposal, [step for step in nodes if step not in behind])
    newest = read_newest_blocks(proposal, behind[0], other_nodes)
    if not newest or not any(newest.values()):
        return []
    highest = max(other_nodes, key=lambda step: newest.get(step.id, 0))
    return [_describe_sole_validator(proposal, step, highest, newest[highest.id]) for step in behind]


def _list_validators_behind(
    proposal: Proposal, nodes: Iterable[ReleaseStep], ids: Collection[str]
) -> list[ReleaseStep]:
    """Return the validators that would be installed with no volume, or with one from a backup that may be older."""
    validators = [step for step in nodes if step.id in ids and step.id not in proposal.current_copies]
    installed = _list_installed(proposal, validators, ("uninstalled", "uninstalling", "pending-install", "failed"))
    starting = [step for step in validators if step not in installed]
    return [step for step in starting if _find_backup_time(proposal, step) or not proposal.running.claims_of(step)]


def _describe_sole_validator(proposal: Proposal, step: ReleaseStep, highest: ReleaseStep, height: int) -> Effect:
    holder = f"{highest.release} in cluster {highest.cluster}"
    backup_time = _find_backup_time(proposal, step)
    problem = f"was restored from a backup taken at {backup_time}" if backup_time else "has no volume"
    subject = f"Validator {step.release} {problem}, but {holder} has the ledger up to block {height}."
    effect = _describe_new_ledger(proposal, step, subject, holder)
    return replace(effect, name=OLDER_VOLUME, consents=effect.consents | {OLDER_VOLUME}) if backup_time else effect


def _list_storing_nodes(proposal: Proposal) -> list[ReleaseStep]:
    """Return the nodes whose volumes store the results of Jobs."""
    steps = select_releases(proposal.plan.steps)
    stores = {(step.cluster, ref) for step in steps for ref in step.stores_in}
    return [step for step in steps if any((step.cluster, ref) in stores for ref in list_rendered(step))]


def _find_backup_time(proposal: Proposal, step: ReleaseStep) -> str:
    """Return the backup time of a restored volume that no node has opened yet, or "" for any other volume."""
    running = proposal.running
    return max((read_backup_time(running.find(step.cluster, ref)) for ref in running.claims_of(step)), default="")


def _describe_new_ledger(proposal: Proposal, step: ReleaseStep, subject: str, holder: str = "") -> Effect:
    """Return the effect of starting a new ledger. `holder` is a node from which the old ledger can be recovered."""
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
    """Return the steps whose release exists with a status that is not in `ignored`.

    Other operators' releases are assumed to be installed.
    """

    def is_installed(step: ReleaseStep) -> bool:
        if not proposal.running.is_own(step):
            return True
        revisions = proposal.running.revisions(step)
        return bool(revisions) and revisions[-1].status not in ignored

    return select_each(is_installed, steps)


def list_reachable_nodes(network: Network, steps: Iterable[Step]) -> list[ReleaseStep]:
    """Return the nodes that this machine can query for their latest block."""
    return [step for step in select_releases(steps) if list_transaction_endpoints(network, step)]


def list_transaction_endpoints(network: Network, step: ReleaseStep) -> list[Endpoint]:
    """Return the endpoints where a node accepts transactions from clients."""
    probe = platform(network.platform.type).checks().transaction_probe
    return [endpoint for endpoint in step.endpoints if endpoint.probe == probe and endpoint.exposed]


def read_newest_blocks(
    proposal: Proposal, validator: ReleaseStep, other_nodes: Sequence[ReleaseStep]
) -> Mapping[str, int] | None:
    """Return the latest block of each of the `other_nodes` that responds.

    Return None if none of them shares the validator's genesis.
    """
    if not other_nodes or not _has_same_genesis(proposal, validator, other_nodes):
        return None
    node_ids = tuple(step.id for step in other_nodes)
    return proposal.running.answer(NewestBlocks(node_ids, proposal.network, proposal.plan.steps))


def _has_same_genesis(proposal: Proposal, validator: ReleaseStep, other_nodes: Iterable[ReleaseStep]) -> bool:
    """Return whether the validator has the same genesis as the other nodes. An unreadable genesis counts as equal."""
    from bevel_tui.platforms.common.adoption_records import AdoptedNamespace

    running = proposal.running
    adoption = platform(proposal.network.platform.type).adoption()
    if adoption is None:
        return False

    def find_genesis(cluster: str, namespace: str) -> frozenset[str]:
        maps = {obj.name: obj.data for obj in map(KubeObject, running.list(cluster, "v1", "ConfigMap", namespace))}
        return adoption.shared(AdoptedNamespace(cluster=cluster, namespace=namespace, releases=(), config_maps=maps))

    own_genesis = find_genesis(validator.cluster, str(validator.namespace))
    readable = []
    for place in {(s.cluster, str(s.namespace)) for s in other_nodes if running.is_own(s)}:
        with contextlib.suppress(BevelError):
            readable.append(find_genesis(*place))
    return bool(own_genesis) and (not readable or not own_genesis.isdisjoint(frozenset().union(*readable)))

"""Tell from the evidence whether each node has lost data, whether it takes part, and whether the rules are needed at all.

A mistake here bypasses both rules, so these functions are checked against the same model.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple, Protocol

from bevel_tui.plan.decide.start_rules.start_verdict import LedgerCopy, RunState, VolumeState
from bevel_tui.plan.observed.observed_state import apply_to_each
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.platforms.common.quorums import LedgerNode


class ClaimEvidence(NamedTuple):
    """What a PersistentVolumeClaim shows of its volume's past."""

    #: whether its volume no longer exists
    is_lost: bool = False
    #: whether it is waiting for a new volume that will have no data
    is_blank: bool = False
    #: the time of the backup that it was restored from, until its node has been ready
    backup: str = ""
    #: whether a run has begun a staged start with it, and no deployment has completed since
    is_catching_up: bool = False
    #: whether it existed at the end of a complete deployment
    is_marked: bool = False
    #: whether a node is known to have started with it
    is_opened: bool = False


class NodeEvidence(Protocol):
    """What is known about a node that stores blocks.

    A method may cost a request or a permission, so only call it when its result matters, and only for a managed node.
    """

    #: not ``managed`` if it is another operator's, or its cluster is away
    node: LedgerNode
    #: false for Fabric's peers, which never vote or pass blocks to a voter
    can_affect_voters: bool
    is_orderer: bool
    #: whether it is moving, with everything that its volumes had in the old cluster
    is_current_copy: bool

    def was_only_voter(self) -> bool:
        """Return whether it may once have been the only validator."""

    def is_new(self) -> bool:
        """Return whether it was added after the last complete deployment."""

    def is_left_out(self) -> bool:
        """Return whether this run does not start it, because its organization is absent or the preset has dropped it."""

    def list_claims(self) -> Sequence[ClaimEvidence]:
        """Return the claims that hold its blocks."""

    def has_marked_keys(self) -> bool:
        """Return whether its organization's keys existed at the end of a complete deployment."""

    def is_stopped(self) -> bool:
        """Return whether it will not start by itself."""

    def has_joins(self) -> bool:
        """Return whether it only takes part in a channel once a Job has joined it."""

    def is_join_lost(self, channel: str | None = None) -> bool:
        """Return whether its volume is newer than the Job that joined it to `channel`, or by default to any channel."""


def can_skip_rules(nodes: Sequence[NodeEvidence], *, has_one_validator: bool) -> bool:
    """Return whether the run starts no node on data that could fork the ledger."""
    if set(apply_to_each(classify_volume, nodes)) <= {"kept"}:
        return True
    for evidence, copy in zip(nodes, apply_to_each(classify_node, nodes), strict=True):
        # Any restored volume may be from another branch.
        is_relevant = copy.is_returning and (evidence.can_affect_voters or copy.volume == "restored")
        if is_relevant and (has_one_validator or not _is_resuming(evidence, copy)):
            return False
    return True


def _is_resuming(evidence: NodeEvidence, copy: LedgerCopy) -> bool:
    """Return whether a validator had already run on its new volume when the network was stopped.

    Such a volume needs no deployment, so it can stay unmarked long after the node has caught up.
    """
    if copy.volume != "replaced" or evidence.is_orderer:
        return False
    if copy.was_only_voter:  # it is a quorum at some block, so it may have written its own chain from there
        return False
    return all(claim.is_opened and not claim.is_catching_up for claim in evidence.list_claims())


def has_used_volumes(nodes: Sequence[NodeEvidence]) -> bool:
    """Return whether the claims show more than an unfinished first deployment."""
    claims = [claim for evidence in nodes if evidence.node.managed for claim in evidence.list_claims()]
    return any(claim.is_marked or claim.backup for claim in claims)


def classify_volume(evidence: NodeEvidence) -> VolumeState:
    """Tell from its claims whether a node has lost data. The first evidence that applies decides.

    A volume that cannot be seen is called ``kept``, but the rules do not rely on it (`LedgerCopy.is_intact`).
    """
    if not evidence.node.managed or evidence.is_current_copy:
        return "kept"
    claims = [claim for claim in evidence.list_claims() if not claim.is_lost]
    if not claims:
        return "empty"
    if any(claim.backup for claim in claims):
        return "restored"
    if any(claim.is_catching_up for claim in claims):
        return "replaced"
    if any(claim.is_marked for claim in claims):
        return "kept"
    # A complete deployment marks keys and claims together. If only the keys are marked, the claims were created later.
    if evidence.has_marked_keys():
        return "empty" if all(claim.is_blank for claim in claims) else "replaced"
    # Nothing is marked, so the only evidence of a loss is a claim that is newer than the Job that joined the node.
    return "replaced" if evidence.is_join_lost() else "kept"


def classify_node(evidence: NodeEvidence) -> LedgerCopy:
    """Describe a node without its height, which differs between channels."""
    if not evidence.node.managed:
        return LedgerCopy(evidence.node)
    volume = classify_volume(evidence)
    if volume == "replaced" and evidence.is_new():  # its first volume has yet to be marked
        volume = "kept"
    state: RunState = "starting"
    may_need_join = volume == "replaced" and evidence.has_joins()
    if volume != "empty" and not may_need_join and not evidence.is_stopped():
        state = "running"
    elif evidence.is_left_out():
        state = "stopped"
    backup = max((claim.backup for claim in evidence.list_claims()), default="")
    return LedgerCopy(evidence.node, volume, state, backup=backup, was_only_voter=evidence.was_only_voter())


def classify_on_channel(
    evidence: NodeEvidence,
    copy: LedgerCopy,
    channel: str,
    reported: Mapping[str, int | None] | None,
    read_positions: Callable[[], Mapping[str, ChainPosition] | None],
) -> LedgerCopy:
    """Add the newest block of a channel to the result of `classify_node`, and correct what that block disproves.

    `reported` has the node's newest block by channel, or is None if it did not respond. `read_positions` returns what
    its files will have when it starts, or None if that is unknown.
    """
    if reported is not None and channel in reported:
        return replace(copy, state="running", block=reported[channel])
    if reported is not None and copy.volume == "replaced":
        return replace(copy, volume="empty", block=0, needs_join=True)
    if copy.state == "running":
        return copy
    positions = read_positions()
    if positions is not None and channel in positions:
        return _add_position(copy, positions[channel])
    if positions is not None or copy.volume == "empty":
        return replace(copy, block=0, position=(), needs_join=evidence.has_joins())
    if copy.volume == "replaced" and evidence.is_join_lost(channel):
        return replace(copy, volume="empty", block=0, needs_join=True)
    if evidence.is_stopped():
        return copy
    # This is a silent orderer on a new volume. It may need a join, or it may be voting already.
    return replace(copy, state="running") if copy.state == "stopped" else replace(copy, may_be_voting=True)


def _add_position(copy: LedgerCopy, position: ChainPosition) -> LedgerCopy:
    volume = "restored" if copy.volume == "empty" else copy.volume  # a transfer fills it
    if not position.height and volume == "restored":  # an interrupted transfer has left partial files
        return replace(copy, volume="empty", block=0)
    block = max(position.height - 1, 0)
    hashes = ((block, position.last_hash),) if position.last_hash else ()
    return replace(copy, volume=volume, block=block, position=position, hashes=hashes, is_torn=position.is_torn)

"""The annotations that store known damage on a node's claims. All functions are pure.

A mark lives as long as the data that it describes: it survives a restart and `destroy`, is saved and restored with the
volume, and goes when the claim is replaced. `clusters.nodes.store_damage` writes the marks, and a printed fix that
stops a peer with kubectl begins with the command that does the same.

A wrong state cannot be acknowledged, because the peer goes on returning wrong results. Lost data can, because the node
works without it.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Sequence
from typing import Literal, NamedTuple

from bevel_tui.platforms.common.pod_roles import MANAGER_PREFIX
from bevel_tui.platforms.common.quorums import LedgerNode
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.labels import FINGERPRINT, LOST_DATA, PEER_STATE, PEER_STATE_EVIDENCE, RESTORED, RESTORED_FROM
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import LedgerMetrics

#: - ``lost``: the peer has crashed because a state database was gone, and was then seen to run without rebuilding it.
#: - ``wrong``: a majority of a channel's peers contradicts it.
#: - ``crashed``: it has crashed like a ``lost`` one, but could not be asked afterwards. A rebuild that is seen lifts this.
DamageKind = Literal["lost", "wrong", "crashed"]
_KINDS: tuple[DamageKind, ...] = ("lost", "wrong", "crashed")
_CLAUSES = {
    "lost": "{node} has lost a state database, which it found missing before a restart",
    "wrong": "{node} has the wrong state: most peers contradicted it",
    "crashed": "{node} has crashed because a state database was missing, and was not seen to rebuild it",
}
#: Tessera keeps its payloads in MySQL [(besu|quorum)-tessera-node/templates/statefulset.yaml].
_PAYLOAD_CLAIM_PREFIX = f"data-mysql-{MANAGER_PREFIX}"
#: A claim that has one of these has held the ledger's data, or its loss has been reported.
_HISTORY = (FINGERPRINT, RESTORED, RESTORED_FROM, LOST_DATA)


class StateMark(NamedTuple):
    """What is known about a Fabric peer's state. `evidence` is the line that it logged when it crashed."""

    kind: DamageKind
    evidence: str = ""

    @property
    def is_proven(self) -> bool:
        """Whether the state is certainly wrong."""
        return self.kind != "crashed"

    def describe(self, node: LedgerNode | str) -> str:
        """Return a clause that names the peer and the damage."""
        return _CLAUSES[self.kind].format(node=node)


def read_state_mark(claims: Iterable[KubeObject]) -> StateMark | None:
    """Return the strongest mark on a peer's claims. One is enough, because a new state database repairs nothing."""
    by_kind = {claim.annotations.get(PEER_STATE): claim for claim in claims}
    for kind in _KINDS:
        if kind in by_kind:
            return StateMark(kind, by_kind[kind].annotations.get(PEER_STATE_EVIDENCE, ""))
    return None


def format_state_mark(mark: StateMark | None) -> dict[str, str | None]:
    """Return the annotations for a merge patch that stores a mark, or removes it."""
    if mark is None:
        return dict.fromkeys((PEER_STATE, PEER_STATE_EVIDENCE))
    return {PEER_STATE: mark.kind, PEER_STATE_EVIDENCE: mark.evidence or None}


def build_mark_command(namespace: str, claim_names: Iterable[str], mark: StateMark) -> ShellCommand:
    """Return the command that stores a mark on a peer's claims."""
    return kubectl(namespace, f"annotate pvc {' '.join(claim_names)} {PEER_STATE}={mark.kind} --overwrite")


def judge_state(stored: StateMark | None, crash_line: str, figures: Sequence[LedgerMetrics]) -> StateMark | None:
    """Return the mark that a peer deserves, given the crash in its log and the metrics of its current process.

    After that crash, a peer creates the database again, empty, and looks ready. Only one that has lost all of a channel's
    databases fills them from its blocks.
    """
    if stored and stored.is_proven:
        return stored
    if figures and all(one.has_new_state for one in figures):
        return None
    if crash_line:
        return StateMark("lost" if figures else "crashed", crash_line)
    return stored


def select_claims(claims: Iterable[KubeObject], namespace: str, stateful_sets: Iterable[str]) -> list[KubeObject]:
    """Return the claims of a node's StatefulSets, which are found by name because the node may have no pod."""
    patterns = [rf".+-{re.escape(name)}-\d+" for name in stateful_sets]
    own = (claim for claim in claims if claim.namespace == namespace)
    return [claim for claim in own if any(re.fullmatch(pattern, claim.name) for pattern in patterns)]


def read_losses(claims: Iterable[KubeObject]) -> list[str]:
    """Return a sentence for each loss on the claims that nobody has acknowledged."""
    sentences: list[str] = []
    for claim in claims:
        text = claim.annotations.get(LOST_DATA, "[]")
        try:
            stored = json.loads(text)
        except ValueError:  # an edited annotation must not hide the loss
            stored = [text]
        sentences += map(str, stored) if isinstance(stored, list) else [text]
    return list(dict.fromkeys(sentences))


def format_losses(sentences: Iterable[str]) -> dict[str, str | None]:
    """Return the annotations that store losses. An empty list stays on the claim, and shows that they were acknowledged."""
    return {LOST_DATA: json.dumps(list(dict.fromkeys(sentences)))}


def build_acknowledgement(namespace: str, claim_names: Iterable[str]) -> ShellCommand:
    """Return the command that acknowledges the losses on a node's claims."""
    return kubectl(namespace, f"annotate pvc {' '.join(claim_names)} '{LOST_DATA}=[]' --overwrite")


def is_loss_acknowledged(claim: KubeObject) -> bool:
    """Return whether the user has accepted that a claim is missing data."""
    return LOST_DATA in claim.annotations and not read_losses([claim])


def is_payload_claim(claim: KubeObject) -> bool:
    """Return whether a claim holds the payloads of a Tessera."""
    return claim.name.startswith(_PAYLOAD_CLAIM_PREFIX)


def has_replaced_payloads(claim: KubeObject, neighbours: Iterable[KubeObject]) -> bool:
    """Return whether Tessera's claim has replaced an earlier one, and this is not stored yet.

    A complete deployment puts the fingerprint on all of a node's claims and keys, which are the `neighbours`. So a newer
    claim without it was created after the node had joined the chain.
    """
    if not is_payload_claim(claim) or any(name in claim.annotations for name in _HISTORY):
        return False
    if "dataSource" in claim.spec or "dataSourceRef" in claim.spec:  # another tool has restored it
        return False
    marked = (one for one in neighbours if FINGERPRINT in one.annotations)
    return any((one.created_at or 0.0) < (claim.created_at or 0.0) for one in marked)


def describe_lost_payloads(node: LedgerNode) -> str:
    """Return the sentence for a Tessera that has started empty."""
    return (
        f"The Tessera of {node} has started with an empty database, so it is missing the payloads of all earlier "
        "private transactions."
    )

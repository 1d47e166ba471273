"""Tell a ledger or channel that cannot start until other operators have deployed from one that has an outage.

Only what has never had a block counts as not started. During a first deployment, it is also normal that peers have yet to
join. A fault in a pod, a volume or a gateway is reported as always.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.own_services import list_unstarted_channels
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.network_presence import is_fully_applied
from bevel_tui.diagnosis.relations.open_work import find_open_work, is_first_deployment_open
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

#: what a node shows while it is alone on a channel
_WITHOUT_QUORUM = frozenset({"LEDGER-OUTAGE", "LEDGER-CHECK"})
#: what differs from the preset until every operator has finished its first deployment
_BEFORE_JOINING = frozenset({"LEDGER-CHANGED", "LEDGER-CHANNEL"})
#: what a node shows while the others do not run yet, or have not admitted it
_WITHOUT_PARTNERS = frozenset({"LEDGER-ISOLATED", "LEDGER-PEERS", "LEDGER-VOTERS"})


def is_start_awaited(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether a first deployment's wait explains an outage for which the diagnosis has no error."""
    return bool(find_open_work(snapshot, network).waits) and is_first_deployment_open(snapshot, network)


def drop_awaited_findings(snapshot: Snapshot, findings: Sequence[FindingDraft]) -> list[FindingDraft]:
    """Return the findings without those that the wait explains. Each cause must precede its consequences."""
    expected = {network.name: _find_expected_codes(snapshot, network) for network in snapshot.networks}
    dropped_ids = set()
    for finding in findings:
        is_expected = finding.caused_by is None and finding.code in expected.get(_name_network(snapshot, finding), ())
        if is_expected or finding.caused_by in dropped_ids:
            dropped_ids.add(finding.id)
    return [finding for finding in findings if finding.id not in dropped_ids]


def _name_network(snapshot: Snapshot, finding: FindingDraft) -> str:
    users = (one.name for one in snapshot.networks if finding.namespace in one.namespaces.get(finding.cluster, ()))
    return finding.facts.network or next(users, "")


def _find_expected_codes(snapshot: Snapshot, network: NetworkFacts) -> frozenset[str]:
    if not find_open_work(snapshot, network).waits or is_fully_applied(snapshot, network.name):
        return frozenset()
    readings = (figures for figures in snapshot.ledgers if figures.network in ("", network.name))
    started = {figures.channel for figures in readings if figures.height}
    is_first = is_first_deployment_open(snapshot, network)
    codes = _BEFORE_JOINING if is_first else frozenset()
    if not started:  # the nodes of a network that has worked may just not respond
        return codes | _WITHOUT_QUORUM | _WITHOUT_PARTNERS if is_first else codes
    shape = read_shape(network.document)
    health = evaluate_health(snapshot, network)
    has_new_channel = shape is not None and bool(list_unstarted_channels(shape, health.nodes))
    return codes | _WITHOUT_QUORUM if has_new_channel and not health.stopped else codes

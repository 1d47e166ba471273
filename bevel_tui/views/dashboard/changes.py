"""The dashboard's history, with one sentence for each thing that an operator would tell a colleague.

Outages, causes and nodes come from the situations, so an incident is only resolved when the state says so. What
bevel-tui's own runs, repairs and probes do to releases, Jobs and pods is not news.
"""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Container, Iterator, Mapping
from typing import NamedTuple

from bevel_tui.diagnosis.configuration.descriptions import list_configuration_rows
from bevel_tui.diagnosis.rules.outages import OUTAGE
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import parse_time
from bevel_tui.records.revisions import Revision
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.time_formats import format_period
from bevel_tui.views.situation.chains import describe_manual_change
from bevel_tui.views.situation.model import MarkedNode, Situation
from bevel_tui.views.situation.periods import convert_time
from bevel_tui.views.snapshots.objects import ScreenSubject

#: The maximum number of changes to keep
_KEPT = 500
#: The maximum number of causes, and of settings, that are remembered as reported
_KEPT_KEYS = 1000
#: These findings repeat the entries for the state and for manual changes.
_TOLD_OTHERWISE = (OUTAGE, "CHANGED", "LEDGER-CHANGED")
#: These findings already say what was changed.
_TELLS_CHANGE = ("WL-ZERO", "HELM-GONE")


class ChangeEntry(NamedTuple):
    """A single change. `about` is what changed, `state` is its new state, and `time` is in seconds since the epoch."""

    about: ScreenSubject | Finding
    state: str
    text: str
    time: float = 0.0
    revision: Revision | None = None


class _RecentKeys:
    """A set that forgets the keys that were not asked for in the longest time, because an incident can last for days."""

    def __init__(self) -> None:
        self._keys: OrderedDict[str, None] = OrderedDict()

    def __contains__(self, key: str) -> bool:
        if key in self._keys:
            self._keys.move_to_end(key)
        return key in self._keys

    def add(self, *keys: str) -> None:
        self._keys.update(dict.fromkeys(keys))
        while len(self._keys) > _KEPT_KEYS:
            self._keys.popitem(last=False)

    def keep_only(self, keys: Container[str]) -> None:
        self._keys = OrderedDict.fromkeys(key for key in self._keys if key in keys)


class ChangeHistory:
    """Collects `entries` in the order in which they were noticed."""

    def __init__(self) -> None:
        self.entries: deque[ChangeEntry] = deque(maxlen=_KEPT)
        self._situations: Mapping[str, Situation] = {}
        self._reported_roots = _RecentKeys()
        self._reported_nodes: set[str] = set()
        self._reported_settings = _RecentKeys()
        self._manual_changes: dict[ScreenSubject, tuple[str, ...]] = {}

    def record(
        self, snapshot: Snapshot, situations: Mapping[str, Situation], repairing: tuple[str, str | None] | None = None
    ) -> None:
        """Add what is new. `repairing` is the cluster and namespace of a repair whose outcome is still open.

        A problem that outlasts a run or a repair is reported afterwards.
        """
        entries = [*self._list_manual_changes(snapshot, situations), *self._list_configuration_changes(snapshot)]
        for name, current in situations.items():
            previous = self._situations.get(name)
            if not current.is_changing:
                entries += self._list_new_causes(current, repairing)
                entries += self._list_node_changes(current, previous or current, repairing)
            label = f"{name}: " if len(situations) > 1 else ""
            for state, text in _compare_states(current, previous):
                entries.append(ChangeEntry(ScreenSubject("", "Ledger", None, name), state, label + text))
        if not any(situation.onset for situation in situations.values()):  # findings come and go during an incident
            chains = (chain for one in situations.values() for chain in one.chains)
            self._reported_roots.keep_only({root.id for chain in chains for root in chain.roots})
        self._situations = situations
        self.entries.extend(entry._replace(time=entry.time or snapshot.taken) for entry in entries)

    def _list_manual_changes(self, snapshot: Snapshot, situations: Mapping[str, Situation]) -> Iterator[ChangeEntry]:
        """Yield new manual changes, including those from before the dashboard was opened, at their own time."""
        if any(situation.is_changing for situation in situations.values()):
            return
        roots = (root for one in situations.values() for chain in one.chains for root in chain.roots)
        told = {(one.cluster, one.kind, one.namespace, one.name) for one in roots if one.code in _TELLS_CHANGE}
        present = set()
        for cluster in snapshot.clusters:
            for change in cluster.changed:
                subject = ScreenSubject(cluster.cluster, change.kind, change.namespace or None, change.name)
                present.add(subject)
                text = describe_manual_change(change)
                if self._manual_changes.get(subject) != (text, change.when):
                    self._manual_changes[subject] = (text, change.when)
                    time = convert_time(snapshot, cluster.cluster, parse_time(change.when))
                    if subject not in told:
                        yield ChangeEntry(subject, "info", text, time or 0.0)
        is_healthy = all(situation.state.name == "running" for situation in situations.values())
        if is_healthy or len(self._manual_changes) > _KEPT_KEYS:
            self._manual_changes = {subject: self._manual_changes[subject] for subject in present}

    def _list_configuration_changes(self, snapshot: Snapshot) -> Iterator[ChangeEntry]:
        """Yield each change of a ledger's own configuration once, at its own time."""
        for row in list_configuration_rows(snapshot):
            if row.key not in self._reported_settings:
                self._reported_settings.add(row.key)
                yield ChangeEntry(ScreenSubject("", "Ledger", None, row.network), "info", row.text, row.time or 0.0)

    def _list_new_causes(self, current: Situation, repairing: tuple[str, str | None] | None) -> Iterator[ChangeEntry]:
        for chain in current.chains:
            roots = [
                root for root in chain.roots if root.id not in self._reported_roots and root.code not in _TOLD_OTHERWISE
            ]
            is_expected = chain.links[0].state in ("info", "waiting")
            if roots and not is_expected and (roots[0].cluster, roots[0].namespace) != repairing:
                self._reported_roots.add(*(root.id for root in roots))
                state = "failed" if roots[0].severity == "error" else "warning"
                yield ChangeEntry(roots[0], state, chain.links[0].sentence)

    def _list_node_changes(
        self, current: Situation, previous: Situation, repairing: tuple[str, str | None] | None
    ) -> Iterator[ChangeEntry]:
        earlier = {node.name: node for node in previous.nodes}
        for node in current.nodes:
            key = node.step.id
            if node.workload is None:
                continue
            if node.condition.is_working and key in self._reported_nodes:
                self._reported_nodes.remove(key)
                yield ChangeEntry(node.workload, "ok", f"{node.name} is running again.")
            if (node.step.cluster, node.step.namespace) == repairing:
                continue
            if node.condition.state == "failed" and not node.has_ready_pod and key not in self._reported_nodes:
                self._reported_nodes.add(key)
                yield ChangeEntry(node.workload, "failed", f"{node.name} is down ({node.condition.words}).")
            if _has_restarted(node, earlier.get(node.name, node)):
                yield ChangeEntry(node.workload, "warning", f"{node.name} restarted ({node.restarts} in total).")


def _has_restarted(node: MarkedNode, earlier: MarkedNode) -> bool:
    return bool(earlier.pods) and node.restarts > earlier.restarts


def _compare_states(current: Situation, previous: Situation | None) -> Iterator[tuple[str, str]]:
    """Yield the sign and the sentence for a network whose state has changed."""
    state = current.state
    was = previous.state.name if previous else "asking"
    if previous and previous.open_outage and not current.open_outage and state.has_nodes:
        outage = current.outages[-1]
        length = format_period(outage.last_seen - outage.start, is_exact=outage.is_exact)
        yield "ok", f"The ledger works again. It was down for {length}."
    is_within_incident = bool(previous and previous.onset and current.onset) and state.name != "down"
    if state.name in (was, "asking") or (is_within_incident and "deploying" in (was, state.name)):
        return
    if state.name == "running" and previous and previous.onset:
        yield "ok", "The incident is resolved: the network is healthy."
    elif was != "asking" or current.onset or current.is_changing:
        yield state.sign, f"{state.text}."

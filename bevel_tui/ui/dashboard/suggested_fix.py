"""Choose the key that applies a cause's fix. Only bevel-tui's own repairs have one; other commands can be copied."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import cast

from textual.widget import Widget

from bevel_tui.api.repairs import is_fix
from bevel_tui.diagnosis.rules.drift_remedies import advise_repair
from bevel_tui.records.findings import Finding
from bevel_tui.records.problem import Problem
from bevel_tui.text.enumerations import join_numbers
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.action_dialog import find_managed_verb, format_action_label, list_common_fixes
from bevel_tui.ui.dashboard.snapshot_source import ACTION_KINDS, SnapshotSource
from bevel_tui.views.dashboard.topics import BoardTopic
from bevel_tui.views.situation.model import CausalChain


def get_key(widget: Widget, action: str) -> str:
    """Return the key for an action of the widget's screen, or "" if it has none."""
    return cast("BaseScreen", widget.screen).get_key_label(action)


def choose_fix(source: SnapshotSource, topic: BoardTopic, chain: CausalChain) -> Problem:
    """Return the fix that `status` prints for a cause. Where another tool owns the object, that tool's command stays."""
    finding = topic.finding
    if finding is None or not topic.number or finding.facts.owner_command:
        return chain.fix
    fix = next((fix for fix in source.list_fixes(topic.network) if topic.number in fix.causes), None)
    return replace(chain.fix, remedy=fix.advice, command=fix.command, effect=fix.effect) if fix else chain.fix


def suggest_key(widget: Widget, source: SnapshotSource, topic: BoardTopic, fix: Problem) -> tuple[Problem, str, str]:
    """Return the fix to show, and the name and label of the action that applies it. Both are empty without a key.

    The key replaces the command, which the confirmation dialog shows along with its effect.
    """
    group = topic.chain.roots if topic.chain else ()
    if source.is_repair_running:
        return replace(fix, remedy="A repair or another bevel-tui run is under way.", command="", effect=""), "", ""
    if any(map(source.is_being_repaired, group)):
        return (
            replace(fix, remedy="The repair was applied. Wait for the nodes to recover.", command="", effect=""),
            "",
            "",
        )
    resumed = {("Ledger", network) for network, _ in source.list_resumed_chains()}
    if any((finding.kind, finding.name) in resumed for finding in group):
        return (
            replace(
                fix,
                remedy="New blocks are arriving. Wait for the nodes to confirm the recovery.",
                command="",
                effect="",
            ),
            "",
            "",
        )
    action, label = _suggest_action(source, topic, group) if group else ("", "")
    if not label or not get_key(widget, action):
        return fix, "", ""
    command = group[0].advice.command
    if command is not None and fix.remedy == advise_repair(command.network).text:  # the label says the same
        fix = replace(fix, remedy="")
    return fix if fix.effect == "reads" else replace(fix, command="", effect=""), action, label


def name_fix(source: SnapshotSource, topic: BoardTopic | None) -> str:
    """Return the footer's word for the key that applies a topic's fix, or "" if the key only offers a choice."""
    group = topic.chain.roots if topic and topic.chain else ()
    is_under_way = source.is_repair_running or any(map(source.is_being_repaired, group))
    if topic is None or not group or is_under_way or _suggest_action(source, topic, group)[0] != "act":
        return ""
    verb = find_managed_verb(group[0])
    return "Roll back" if verb == "rollback" else verb.capitalize() or "Repair"


def _describe_repair(source: SnapshotSource, topic: BoardTopic) -> str:
    """Say which causes the repair of all drift removes, if there are several."""
    label = ACTION_KINDS["repair"][1]
    situation = source.situations.get(topic.network)
    count = len(situation.explanation.faults) if situation else 0
    fixes = source.list_fixes(topic.network) if count > 1 else ()
    numbers = next((fix.causes for fix in fixes if topic.number in fix.causes), ())
    if len(numbers) < 2:
        return label
    if numbers == tuple(range(1, count + 1)):
        return f"{label}, which repairs {'both' if count == 2 else f'all {count}'} causes"
    return f"{label}, which repairs causes {join_numbers(numbers)}"


def _suggest_action(source: SnapshotSource, topic: BoardTopic, group: Sequence[Finding]) -> tuple[str, str]:
    """Return the name and label of the screen action to suggest for these findings, or two empty strings."""
    finding = group[0]
    if source.readonly:
        return "", ""
    if finding.code == "NET-PARTITION":  # checks from this machine cannot detect a partition
        return "test_paths", "Test the connections from a pod in each cluster"
    verb = find_managed_verb(finding) if source.manage is not None else ""
    if verb == "rollback":
        return "act", "Roll back to the last successful revision"
    if verb:
        return "act", verb.capitalize()
    fixes = list_common_fixes(source, group)
    if len(fixes) > 1:
        kind, label = ACTION_KINDS[fixes[0].kind]
        return "act", f"{label}: {len(fixes)} {kind.lower()}s"
    first = next(iter(source.actions(finding)), None)
    if first is None or not is_fix(first, finding):
        return "", ""
    return "act", _describe_repair(source, topic) if first.kind == "repair" else format_action_label(first)

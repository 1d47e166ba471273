"""Describe what a deployment would change in a running network's preset, ledger and clusters.

`api.preview` reports changes as steps, but users think in terms of organizations, channels and nodes, so the steps are
grouped by owner.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from bevel_tui import api
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.wizard import fields, tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.proposals import role_field
from bevel_tui.records.errors import BevelError
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.views.effects import list_effect_rows
from bevel_tui.views.state_labels import Line, few
from bevel_tui.views.text_width import Canvas, wrap, wrap_fact

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.plan_diff import Change, Preview

_STYLES = {"+": "green", "~": "yellow", "-": "bold red", "✗": "bold red", "!": "bold yellow", "•": ""}
#: what each kind of step changes, except for releases
_OTHER_STEPS = {
    "dns": "DNS records",
    "secret": "a Secret",
    "keys": "keys",
    "namespace": "a namespace",
    "address": "the address",
}
_Entries = Mapping[str, Mapping[str, object]]


class DifferenceRow(NamedTuple):
    """A row in the list of differences. `sign` is + (added), ~ (changed), - (deleted) or ✗ (refused)."""

    sign: str
    subject: str
    text: str = ""
    remedy: str = ""


@dataclass(frozen=True, slots=True)
class PresetComparison:
    """A Network compared with its clusters.

    `deployed` is the preset stored in the clusters, or None if it cannot be read.
    """

    network: Network
    deployed: Network | None
    preview: Preview

    @property
    def is_refused(self) -> bool:
        """Whether the deployment would be refused even with the user's consent."""
        return any(change.group == "refuse" and not change.needs for change in self.preview.changes)


def draw_comparison(comparison: PresetComparison, canvas: Canvas, *, brief: bool = False) -> list[Line]:
    """Draw the effects and the differences.

    If `brief` is true, only show differences that delete or block something.
    """
    network = comparison.network
    deployed = comparison.deployed
    preview = comparison.preview
    preset_rows = [] if brief or deployed is None else list_preset_changes(deployed, network)
    manual_lines = _draw_list([("•", sentence) for sentence in preview.manual_changes], canvas, {"•": "dim"})
    if not preset_rows and not preview.changes:
        state = "was changed manually" if manual_lines else "is running as described"
        return wrap(canvas, ("✓ ", "green"), f"Network {network.name} {state}. Nothing would change.") + manual_lines
    effects = _draw_list(list_effect_rows(preview), canvas, _STYLES) + manual_lines
    end = (("Everything else is unchanged.", "dim"),)
    cluster_rows = list_cluster_changes(comparison)
    if brief:
        return [*effects, *_draw_differences({"": [row for row in cluster_rows if row.sign in "-✗"]}, canvas), end]
    differences = _draw_differences({"In the preset": preset_rows, "In the clusters": cluster_rows}, canvas)
    return [(("Effects", "bold"),), *effects, *differences, (), end]


def _draw_list(items: Sequence[tuple[str, str]], canvas: Canvas, styles: Mapping[str, str]) -> list[Line]:
    return [line for sign, sentence in items for line in wrap(canvas, (f"{sign} ", styles[sign]), sentence)]


def _draw_differences(rows_by_title: Mapping[str, Sequence[DifferenceRow]], canvas: Canvas) -> list[Line]:
    longest = max((len(row.subject) for rows in rows_by_title.values() for row in rows), default=0)
    width = min(canvas.width // 3, longest)
    lines: list[Line] = []
    for title, rows in rows_by_title.items():
        if title and rows:
            lines += [(), ((title, "bold"),)]
        for sign, subject, text, remedy in rows:
            lines += wrap(canvas, (f"{sign} {subject:<{width}}", _STYLES[sign]), f"  {text}", hang=width + 4)
            lines += wrap_fact(canvas, " " * (width + 4) + "Fix: ", remedy)
    return lines


def list_preset_changes(before: Network, after: Network) -> list[DifferenceRow]:
    """Return the settings that differ between two presets, matching list entries by name."""
    before = resolve_defaults(before)
    after = resolve_defaults(after, before)  # settings that the preset omits keep their values
    return list(_compare_sections(_expand_preset(before), _expand_preset(after), (), "", after.platform.type))


def _expand_preset(network: Network) -> Mapping[str, object]:
    """Return the preset as a document, with its implicit entries and each organization's node section filled in."""
    draft = Draft.of(network)
    for table in tables.list_tables(draft):
        tables.pin_names(draft, table)
    document = draft.document()
    for entry in document["organizations"]:
        entry.setdefault(role_field(draft.platform), {})
    return document


def _compare_sections(
    before: Mapping[str, object], after: Mapping[str, object], path: YamlPath, owner: str, platform: str
) -> Iterator[DifferenceRow]:
    for key in dict.fromkeys((*after, *before)):
        old = before.get(key)
        new = after.get(key)
        is_kept = key == "exposure" and owner and new is None  # if unset, the exposure is unchanged
        if old != new and not is_kept:
            yield from _compare_values(old, new, (*path, key), owner, platform)


def _compare_values(old: object, new: object, path: YamlPath, owner: str, platform: str) -> Iterator[DifferenceRow]:
    old_entries = _index_entries(old)
    new_entries = _index_entries(new)
    old_section = {} if old is None else old
    new_section = {} if new is None else new
    if old_entries is not None and new_entries is not None:
        yield from _compare_entries(old_entries, new_entries, path, owner, platform)
    elif len(path) == 1 and old_section == new_section == {}:
        yield DifferenceRow("~", str(path[0]), "off → on" if old is None else "on → off")
    elif isinstance(old_section, dict) and isinstance(new_section, dict):
        yield from _compare_sections(old_section, new_section, path, owner, platform)
    else:
        old_text = _show_value(old, path, platform)
        new_text = _show_value(new, path, platform)
        if old_text != new_text:
            subject = f"{owner}: {path[-1]}" if owner else ".".join(map(str, path))
            yield DifferenceRow("~", subject, f"{old_text} → {new_text}")


def _index_entries(value: object) -> _Entries | None:
    """Index a list's entries by name. Return None if the value is not a list of named entries."""
    if isinstance(value, list) and all(isinstance(entry, dict) and "name" in entry for entry in value):
        return {entry["name"]: entry for entry in value}
    return {} if value is None else None


def _compare_entries(
    before: _Entries, after: _Entries, path: YamlPath, owner: str, platform: str
) -> Iterator[DifferenceRow]:
    noun = tables.ListTable(path).noun
    for name in dict.fromkeys((*after, *before)):
        if name in before and name in after:
            yield from _compare_sections(before[name], after[name], (*path, 0), name, platform)
            continue
        sign, text, preposition = ("+", "new", "in") if name in after else ("-", "removed", "from")
        home = owner or (after.get(name) or before[name]).get("cluster")
        yield DifferenceRow(sign, f"{noun} {name}", f"{text} {preposition} {home}" if home else text)


def _show_value(value: object, path: YamlPath, platform: str) -> str:
    try:
        field = fields.field(path, platform)
    except KeyError:
        return "none" if value is None else str(value)
    return field.show(field.default if value is None else value) or "not set"


def list_cluster_changes(comparison: PresetComparison) -> list[DifferenceRow]:
    """Return one row for each kind of change to each organization or gateway, with destructive changes first."""
    changes = [change for change in comparison.preview.changes if not change.is_effect]
    rows = [_describe_refusal(change) for change in changes if change.group == "refuse"]
    groups = _group_changes(changes, _index_steps(comparison.deployed) | _index_steps(comparison.network))
    for (sign, owner, verb), members in sorted(groups.items(), key=lambda item: "-+~".index(item[0][0])):
        loss = "; deletes the volumes, keys and ledger data" if any(change.needs for _, change in members) else ""
        rows.append(DifferenceRow(sign, owner, f"{verb} {few(_name_members(members), 4)}{loss}"))
    if changes and not rows:
        return [DifferenceRow("~", "clusters", "exchange public certificates and addresses")]
    return rows


def _describe_refusal(change: Change) -> DifferenceRow:
    return DifferenceRow("-" if change.needs else "✗", change.needs or change.step, change.cause, change.remedy)


def _group_changes(
    changes: Sequence[Change], steps: Mapping[str, Step]
) -> dict[tuple[str, str, str], list[tuple[Step | None, Change]]]:
    """Group the user-visible changes and their steps by sign, owner and verb."""
    groups: dict[tuple[str, str, str], list[tuple[Step | None, Change]]] = {}
    for change in changes:
        step = steps.get(change.step)
        is_named = step is None or step.kind == "release" or step.kind in _OTHER_STEPS
        if is_named and change.group != "refuse" and not change.step.startswith("handoff/"):
            sign, verb = _name_change(step, change)
            groups.setdefault((sign, _name_owner(change, steps), verb), []).append((step, change))
    return groups


def _name_owner(change: Change, steps: Mapping[str, Step]) -> str:
    step = steps.get(change.step)
    if step is not None:
        return step.organization or f"cluster {step.cluster}"
    # steps that depend on the network's history are in neither plan, but their IDs start with their namespace
    place = change.step.rpartition("/")[0] or change.step
    owners = {f"{step.cluster}/{step.namespace}": step.organization for step in steps.values() if step.organization}
    return owners.get(place) or change.needs or place


def _name_change(step: Step | None, change: Change) -> tuple[str, str]:
    """Return the symbol and the verb for a change."""
    if change.group == "add":
        return "+", "installs"
    if change.group == "remove":
        return ("-", "removes") if change.needs or step is not None else ("~", "cleans up")
    return "~", "updates"


def _is_node(step: Step | None) -> bool:
    return isinstance(step, ReleaseStep) and bool(step.endpoints)


def _name_members(members: Sequence[tuple[Step | None, Change]]) -> list[str]:
    """Return the names of a group's releases, nodes first. If it has no releases, describe its other steps instead."""
    releases = []
    for step, change in sorted(members, key=lambda member: not _is_node(member[0])):
        if isinstance(step, ReleaseStep) or step is None:
            releases.append(step.release if step is not None else change.step.rpartition("/")[2])
    return releases or list(dict.fromkeys(_OTHER_STEPS[step.kind] for step, _ in members if step is not None))


def _index_steps(network: Network | None) -> dict[str, Step]:
    try:
        return {step.id: step for step in api.plan(network).steps} if network is not None else {}
    except BevelError:  # the current rules may refuse a network that an earlier version deployed
        return {}

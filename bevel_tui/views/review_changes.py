"""What a deployment would change in a running network, in the user's words: in the preset, on the ledger, and in the clusters.

The changes of `api.preview` are steps. A user thinks of organizations, channels and nodes, so the steps are grouped by their owner.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

from bevel_tui import api
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.wizard import fields, tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.proposals import role_field
from bevel_tui.records.errors import BevelError
from bevel_tui.records.preset_problem import YamlPath
from bevel_tui.records.steps import ReleaseStep, Step
from bevel_tui.views.effects import list_signed_effects
from bevel_tui.views.state_labels import Line, few
from bevel_tui.views.text_width import Canvas, wrap

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.plan_diff import Change, Preview

_STYLES = {"+": "green", "~": "yellow", "-": "bold red", "✗": "bold red", "!": "bold yellow", "•": ""}
#: what steps other than releases change
_OTHER_STEPS = {
    "dns": "DNS records",
    "secret": "a Secret",
    "keys": "keys",
    "namespace": "a namespace",
    "address": "the address",
}


class DifferenceRow(NamedTuple):
    """One difference. `sign` is + (added), ~ (changed), - (deleted) or ✗ (refused)."""

    sign: str
    subject: str
    text: str = ""
    remedy: str = ""


@dataclass(frozen=True, slots=True)
class PresetComparison:
    """A Network against its clusters. `deployed` is the preset that they have stored; None if it cannot be read."""

    network: Network
    deployed: Network | None
    preview: Preview

    @property
    def needed_names(self) -> tuple[str, ...]:
        """The names that the user must type, because the deployment destroys their data."""
        return tuple(dict.fromkeys(change.needs for change in self.preview.changes if change.needs))

    @property
    def is_refused(self) -> bool:
        """Whether no consent can make the deployment possible."""
        return any(change.group == "refuse" and not change.needs for change in self.preview.changes)


def draw_comparison(comparison: PresetComparison, canvas: Canvas, *, brief: bool = False) -> list[Line]:
    """The effects and the differences as lines. `brief` has only the differences that lose or block something."""
    preset_rows = (
        [] if brief or comparison.deployed is None else list_preset_changes(comparison.deployed, comparison.network)
    )
    cluster_rows = list_cluster_changes(comparison)
    staying = [
        line for sentence in comparison.preview.manual_changes for line in wrap(canvas, ("• ", "dim"), sentence, hang=2)
    ]
    if not preset_rows and not comparison.preview.changes:
        state = "was changed manually" if staying else "is running as described"
        return (
            wrap(canvas, ("✓ ", "green"), f"Network {comparison.network.name} {state}. Nothing would change.") + staying
        )
    lines: list[Line] = [] if brief else [(("Effects", "bold"),)]
    for sign, sentence in list_signed_effects(comparison.preview):
        lines += wrap(canvas, (f"{sign} ", _STYLES[sign]), sentence, hang=2)
    lines += staying
    if brief:
        cluster_rows = [row for row in cluster_rows if row.sign in "-✗"]
    width = min(canvas.width // 3, max((len(row.subject) for row in (*preset_rows, *cluster_rows)), default=0))
    for title, rows in (("In the preset", preset_rows), ("In the clusters", cluster_rows)):
        lines += [(), ((title, "bold"),)] if rows and not brief else []
        for row in rows:
            lines += wrap(
                canvas, (f"{row.sign} {row.subject:<{width}}", _STYLES[row.sign]), f"  {row.text}", hang=width + 4
            )
            lines += wrap(canvas, " " * (width + 4), ("Fix: ", "dim"), row.remedy, hang=width + 4) if row.remedy else []
    return [*lines, *([] if brief else [()]), (("Everything else stays as it is.", "dim"),)]


def list_preset_changes(before: Network, after: Network) -> list[DifferenceRow]:
    """The settings that differ. Entries of lists are recognized by their names."""
    before = resolve_defaults(before)
    after = resolve_defaults(after, before)  # what a preset omits stays as it is
    return list(_compare_sections(_spell_out(before), _spell_out(after), (), "", after.platform.type))


def _spell_out(network: Network) -> dict[str, Any]:
    """The preset with the entries that exist by default, and with the nodes of each organization."""
    draft = Draft.of(network)
    for table in tables.list_tables(draft):
        tables.fix_names(draft, table)
    document = draft.document()
    for entry in document["organizations"]:
        entry.setdefault(role_field(draft.platform), {})
    return document


def _compare_sections(
    before: dict[str, Any], after: dict[str, Any], path: YamlPath, owner: str, platform: str
) -> Iterator[DifferenceRow]:
    for key in dict.fromkeys((*after, *before)):
        old, new, here = before.get(key), after.get(key), (*path, key)
        if old == new or (
            key == "exposure" and owner and new is None
        ):  # without a value, an organization stays as it is
            continue
        if _has_named_entries(old) and _has_named_entries(new):
            yield from _compare_entries(old or [], new or [], here, owner, platform)
        elif not path and (old is None or new is None) and {} in (old, new):
            yield DifferenceRow("~", key, "off → on" if old is None else "on → off")
        elif isinstance(old or {}, dict) and isinstance(new or {}, dict) and isinstance(old or new, dict):
            yield from _compare_sections(old or {}, new or {}, here, owner, platform)
        else:
            old_text, new_text = (_show_value(value, here, platform) for value in (old, new))
            if old_text != new_text:
                subject = f"{owner}: {key}" if owner else ".".join(map(str, here))
                yield DifferenceRow("~", subject, f"{old_text} → {new_text}")


def _has_named_entries(value: Any) -> bool:
    return value is None or (
        isinstance(value, list) and all(isinstance(entry, dict) and "name" in entry for entry in value)
    )


def _compare_entries(
    before: list[Any], after: list[Any], path: YamlPath, owner: str, platform: str
) -> Iterator[DifferenceRow]:
    old_entries, new_entries = ({entry["name"]: entry for entry in entries} for entries in (before, after))
    noun = tables.ListTable(path).noun
    for name in dict.fromkeys((*new_entries, *old_entries)):
        if name in old_entries and name in new_entries:
            yield from _compare_sections(old_entries[name], new_entries[name], (*path, 0), name, platform)
            continue
        home = owner or (new_entries.get(name) or old_entries[name]).get("cluster")
        is_new = name in new_entries
        yield DifferenceRow(
            "+" if is_new else "-",
            f"{noun} {name}",
            ("new" if is_new else "removed") + (f" {'in' if is_new else 'from'} {home}" if home else ""),
        )


def _show_value(value: Any, path: YamlPath, platform: str) -> str:
    try:
        field = fields.field(path, platform)
    except KeyError:
        return "none" if value is None else str(value)
    return field.show(field.default if value is None else value) or "not set"


def list_cluster_changes(comparison: PresetComparison) -> list[DifferenceRow]:
    """One row for each organization or gateway and each kind of change. Losses come first."""
    steps = {**_index_steps(comparison.deployed), **_index_steps(comparison.network)}
    # steps that depend on the history of the network are in neither plan; their ids begin with their namespace
    owners = {f"{step.cluster}/{step.namespace}": step.organization for step in steps.values() if step.organization}
    rows = []
    groups: dict[tuple[str, str, str], list[tuple[Step | None, Change]]] = {}
    changes = [change for change in comparison.preview.changes if not change.is_effect]
    for change in changes:
        step = steps.get(change.step)
        if change.group == "refuse":
            sign = "-" if change.needs else "✗"
            rows.append(DifferenceRow(sign, change.needs or change.step, change.cause, change.remedy))
        elif not change.step.startswith("handoff/") and (
            step is None or step.kind == "release" or step.kind in _OTHER_STEPS
        ):
            place = change.step.rpartition("/")[0] or change.step
            owner = (
                step.organization or f"cluster {step.cluster}" if step else owners.get(place) or change.needs or place
            )
            sign, verb = _name_change(step, change)
            groups.setdefault((sign, owner, verb), []).append((step, change))
    for (sign, owner, verb), members in sorted(groups.items(), key=lambda item: "-+~".index(item[0][0])):
        names = _name_members(members)
        loss = "; deletes the volumes, keys and ledger data" if any(change.needs for _, change in members) else ""
        rows.append(DifferenceRow(sign, owner, f"{verb} {few(names, 4)}{loss}"))
    if changes and not rows:
        return [DifferenceRow("~", "clusters", "exchange public certificates and addresses")]
    return rows


def _name_change(step: Step | None, change: Change) -> tuple[str, str]:
    """The sign and the verb of a change."""
    if change.group == "add":
        return "+", "installs"
    if change.group == "remove":
        return ("-", "removes") if change.needs or step is not None else ("~", "cleans up")
    return "~", "updates"


def _is_node(step: Step | None) -> bool:
    return isinstance(step, ReleaseStep) and bool(step.endpoints)


def _name_members(members: Sequence[tuple[Step | None, Change]]) -> list[str]:
    """The releases of a group, nodes first. Other steps are named only if it has no release."""
    releases = []
    for step, change in sorted(members, key=lambda member: not _is_node(member[0])):
        if isinstance(step, ReleaseStep) or step is None:
            releases.append(step.release if step is not None else change.step.rpartition("/")[2])
    return releases or list(dict.fromkeys(_OTHER_STEPS[step.kind] for step, _ in members if step is not None))


def _index_steps(network: Network | None) -> dict[str, Step]:
    try:
        return {step.id: step for step in api.plan(network).steps} if network is not None else {}
    except BevelError:  # today's rules may refuse a network that an earlier version has deployed
        return {}

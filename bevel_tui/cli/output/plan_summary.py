"""The default output of `bevel-tui plan --diff`: a summary, then one line with a symbol for each change.

Changes are described in terms of nodes, data and access. Helm releases are only listed with `-o wide`. Data loss and
refused steps are always shown.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from bevel_tui.cli.output.changes import list_remarks, text
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.views.effects import list_effect_rows
from bevel_tui.views.state_labels import few, plural

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.plan_diff import Change, Preview

#: A symbol and a sentence.
_Row = tuple[str, str]
#: The symbols, most severe first, with their styles and ASCII fallbacks.
_SIGNS = {"✗": ("bold red", "x"), "-": ("bold red", "-"), "!": ("yellow", "!"), "•": ("", "*")}
#: Maximum number of lines for the values or steps that explain the effects.
_MAX_DETAILS = 5


def print_plan(printer: TextStream, network: str, preview: Preview) -> None:
    """Print what a deployment would do. The caller reports whether it would be refused."""
    if not preview.changes:
        for line in text(network, preview).splitlines():
            printer.line(line)
        return
    rows = [*_list_refusals(preview), *list_effect_rows(preview), *_list_steps(preview)]
    rows = sorted(dict.fromkeys(rows), key=lambda row: list(_SIGNS).index(row[0]))
    printer.line("Network ", (network, "bold"), f" {_summarize(preview)}")
    printer.line("")
    for sign, sentence in rows:
        style, plain_sign = _SIGNS[sign]
        printer.line("  ", (sign if printer.unicode else plain_sign, style), f" {sentence}", hang=4)
    for line in _list_values(preview):
        printer.line(f"      {line}", hang=8)
    printer.line("")
    for line in list_remarks(network, preview):
        printer.line(line)
    steps = plural(sum(not change.is_effect for change in preview.changes), "step")
    printer.line((f"Use -o wide to see the {steps} and the changed values.", "dim"))


def _summarize(preview: Preview) -> str:
    if any(change.group == "refuse" and not change.needs for change in preview.changes):
        return "cannot be deployed with this preset."
    if any(change.needs for change in preview.changes):
        return "would change, but only with your consent."
    return "would change."


def _list_refusals(preview: Preview) -> list[_Row]:
    """Return rows for the refused steps, grouped by reason. Refused effects are listed separately."""
    refused = [change for change in preview.changes if change.group == "refuse" and not change.is_effect]
    return _group_by_cause("✗", refused)


def _list_steps(preview: Preview) -> list[_Row]:
    """Return rows for the steps that are not already covered by one of the preview's effects."""
    steps = [change for change in preview.changes if change.group != "refuse" and not change.is_effect]
    has_announced_loss = any(effect.is_loss for effect in preview.effects)
    # A forgotten cluster has no objects to derive an effect from.
    losses = [
        change
        for change in steps
        if change.group == "remove" and ("/" not in change.step or (change.needs and not has_announced_loss))
    ]
    has_node_effects = any(effect.code.startswith("nodes-") for effect in preview.effects)
    others = [
        change for change in steps if change not in losses and (change.action == "repair" or not has_node_effects)
    ]
    return [*_group_by_cause("-", losses), *_group_by_cause("•", others)[:_MAX_DETAILS]]


def _group_by_cause(sign: str, changes: Sequence[Change]) -> list[_Row]:
    groups: dict[tuple[str, str], list[str]] = {}
    for change in changes:
        verb = "" if change.action == "refuse" else f"{change.action} "
        groups.setdefault((verb, change.cause), []).append(change.step)
    name_steps = few if sign == "•" else ", ".join
    return [(sign, f"{verb}{name_steps(steps)}: {cause}") for (verb, cause), steps in groups.items()]


def _list_values(preview: Preview) -> list[str]:
    """List each changed value once.

    Nothing is listed if nodes are added, removed or resumed, because the changed values (such as the gateway's ports)
    are then only side effects.
    """
    if any(effect.code in ("nodes-add", "nodes-remove", "nodes-resume") for effect in preview.effects):
        return []
    steps = (change for change in preview.changes if not change.is_effect)
    values = list(dict.fromkeys(str(difference) for change in steps for difference in change.differences))
    hidden = len(values) - _MAX_DETAILS
    return [*values[:_MAX_DETAILS], f"and {plural(hidden, 'more value')}"] if hidden > 0 else values

"""List the effects of a deployment, most severe first. Commands and screens show the same lines."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from bevel_tui.text.enumerations import join_names

if TYPE_CHECKING:
    from bevel_tui.operations.deploy.plan_diff import Preview
    from bevel_tui.records.effects import Effect

#: the symbols for effects: impossible, deletes data or needs consent, warning, and everything else
_SIGNS = ("✗", "-", "!", "•")


def rank_effects(effects: Iterable[Effect]) -> list[tuple[str, str]]:
    """Return a (symbol, sentence) pair for each effect, most severe first. Among equals, permanent ones come first."""
    ranked = sorted(effects, key=lambda effect: (_SIGNS.index(_choose_sign(effect)), not effect.is_permanent))
    return [(_choose_sign(effect), str(effect)) for effect in ranked]


def describe_unready_nodes(preview: Preview) -> list[str]:
    """Return a warning about the nodes that are not ready, or an empty list if there are none."""
    if not preview.unready_nodes:
        return []
    verb = "is" if len(preview.unready_nodes) == 1 else "are"
    return [
        f"{join_names(preview.unready_nodes, most=3)} {verb} not ready; deploy restarts failing pods and waits for them"
    ]


def format_effect(effect: Effect) -> str:
    """Format an effect, prefixed with its symbol."""
    return f"{_choose_sign(effect)} {effect}"


def list_needed_names(preview: Preview) -> tuple[str, ...]:
    """Return the names of everything whose data the run would destroy. The user must type them to give consent."""
    return tuple(dict.fromkeys(change.needs for change in preview.changes if change.needs))


def _choose_sign(effect: Effect) -> str:
    if effect.kind == "never":
        return "✗"
    if effect.is_guarded or effect.is_loss:
        return "-"
    return "!" if effect.kind == "warning" else "•"

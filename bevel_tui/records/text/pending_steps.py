"""Name the steps that an absent organization has missed, in the same words for a deployment and for the diagnosis."""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.records.text.enumerations import join_names


def name_pending_steps(step_ids: Iterable[str]) -> str:
    """Return a short list such as "peer1 and the removal of cc-assets"."""
    names = []
    for step_id in step_ids:
        name = step_id.rpartition("/")[2]
        names.append(f"the removal of {name}" if step_id.startswith("remove/") else name)
    return join_names(dict.fromkeys(names), most=3)

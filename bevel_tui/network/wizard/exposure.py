"""Say what an answer to the question about access exposes: who reaches the ports, and where strangers are rejected."""

from __future__ import annotations

from bevel_tui.network.needed_ranges import RANGES_PATH
from bevel_tui.network.wizard.access_answers import UNSTATED
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.labels import read_review_texts


def is_limited_to_ranges(draft: Draft, answer: str) -> bool:
    """Return whether only the user's address ranges could connect with this answer."""
    if draft.gateway == "none" or answer == "everyone":
        return False
    return answer == "ranges" or draft.needs_ranges or bool(draft.find_answer(RANGES_PATH))


def describe_exposure(draft: Draft, answer: str) -> dict[str, str]:
    """Return a sentence for each part of the network that outsiders could reach, by the part's name."""
    if not draft.has_entrance or answer == UNSTATED:
        return {}
    texts = read_review_texts().part("exposure")
    facts = {"Ports": texts.text("limited" if is_limited_to_ranges(draft, answer) else "open")}
    # The ledgers' sentences describe a new network whose protections are all at their defaults.
    if draft.is_new and not draft.needs_ranges and draft.find_answer(("platform", "node_allowlist")) is None:
        facts |= {**texts.mapping(draft.platform, "all"), **texts.mapping(draft.platform, answer)}
    return facts

"""Filter text by what the user types after `/`. Every word must match, and `!word` excludes matches."""

from __future__ import annotations

import re

from bevel_tui.text.display.state_labels import Line, Span


def is_match(text: str, pattern: str) -> bool:
    """Return whether the text contains every word in the pattern and none of the `!` words, ignoring case."""
    lower_text = text.lower()
    return all(
        word[1:] not in lower_text if len(word) > 1 and word.startswith("!") else word in lower_text
        for word in pattern.lower().split()
    )


def mark_matches(line: Line, pattern: str) -> Line:
    """Highlight the pattern's words in a line with the `match` style."""
    words = [re.escape(word) for word in pattern.split() if not word.startswith("!")]
    if not words:
        return line
    any_word = re.compile("|".join(sorted(words, key=len, reverse=True)), re.IGNORECASE)
    spans: list[Span] = []
    for text, kind in line:
        end = 0
        for found in any_word.finditer(text):
            spans += [(text[end : found.start()], kind), (found.group(), "match")]
            end = found.end()
        spans.append((text[end:], kind))
    return tuple(span for span in spans if span[0])

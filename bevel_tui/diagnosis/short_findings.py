"""The parts of a finding that a reader needs. Programs get all evidence; people get each quotation once."""

from __future__ import annotations

import re

from bevel_tui.diagnosis.logs.log_lines import extract_message, mask_numbers, split_count
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.records.findings import Finding

#: characters of a sentence that still fits into two lines of a small terminal
SHORT = 160


def list_new_evidence(finding: Finding) -> list[str]:
    """Return the lines of evidence that neither the cause nor an earlier line quotes already."""
    shown_texts = [finding.cause]
    shown_shapes = set()
    lines = []
    for line in finding.evidence:
        message = extract_core_message(extract_message(split_count(line)[0])).rstrip(".:")
        # lines of a log that only differ in their times say the same; values that differ in a number do not
        shape = mask_numbers(line) if message != line.rstrip(".:") else line
        if shape not in shown_shapes and not any(message in text for text in shown_texts):
            lines.append(line)
            shown_texts.append(line)
        shown_shapes.add(shape)
    return lines


def split_cause(finding: Finding) -> tuple[str, ...]:
    """Return a finding's cause in parts: one short sentence, then the quotations and sentences that add to it."""
    sentence, details = finding.facts.problem or finding.cause, finding.facts.details
    while len(sentence) > SHORT:
        parts = _split_parentheses(sentence) or _split_at_mark(sentence)
        if parts is None:
            break
        sentence, details = f"{parts[0]}.", (parts[1], *details)
    return (sentence, *details)


def get_short_cause(finding: Finding) -> str:
    """Return the first part of `split_cause`."""
    return split_cause(finding)[0]


def _split_parentheses(text: str) -> tuple[str, str] | None:
    """The text before and in the parentheses at its end, if the former is short."""
    text = text.removesuffix(".")
    if not text.endswith(")"):
        return None
    depth = 0
    for position in range(len(text) - 1, 0, -1):
        depth += (text[position] == ")") - (text[position] == "(")
        if depth == 0:
            return (text[:position].rstrip(), text[position + 1 : -1]) if position <= SHORT else None
    return None


def _split_at_mark(text: str) -> tuple[str, str] | None:
    """The text before and after the end of its first sentence, or else the second colon, or else the first one.

    A cause has the form "what fails: why: the words of another program".
    """
    head = text[:SHORT]
    colons = [match.start() for match in re.finditer(": ", head)]
    position = head.find(". ")
    if position < 0 and colons:
        position = colons[:2][-1]
    return (text[:position], text[position + 2 :]) if position > 0 else None

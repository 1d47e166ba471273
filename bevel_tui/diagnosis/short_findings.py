"""Shorten findings for display.

Machine-readable output has all the evidence, but people should see each quotation only once.
"""

from __future__ import annotations

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.logs.log_lines import extract_message, mask_numbers, split_count
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.records.findings import Finding

#: maximum length of a sentence that fits on two lines of a small terminal
SHORT = 160


def list_new_evidence(finding: Finding) -> list[str]:
    """Return the lines of evidence that are not already quoted in the cause or in an earlier line."""
    shown_texts = list(split_cause(finding))
    shown_shapes = set()
    lines = []
    for line in finding.evidence:
        message = extract_core_message(extract_message(split_count(line)[0])).rstrip(".:")
        # log lines that differ only in their times are duplicates, but values that differ in a number are not
        shape = mask_numbers(line) if message != line.rstrip(".:") else line
        if shape not in shown_shapes and not any(message in text for text in shown_texts):
            lines.append(line)
            shown_texts.append(line)
        shown_shapes.add(shape)
    return lines


def split_cause(finding: Finding) -> tuple[str, ...]:
    """Split a finding's cause into its main sentence and the details that were added to it."""
    return (finding.facts.problem or finding.cause, *finding.facts.details)


def get_short_cause(finding: Finding) -> str:
    """Return the main sentence of a finding's cause, or the title of its code if that sentence is too long."""
    sentence = split_cause(finding)[0]
    if len(sentence) > SHORT and finding.code in BY_CODE:
        return f"{BY_CODE[finding.code].title}."
    return sentence

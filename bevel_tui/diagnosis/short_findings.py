"""The parts of a finding that a reader needs. Programs get all evidence; people get each quotation once."""

from __future__ import annotations

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.logs.log_lines import extract_message, mask_numbers, split_count
from bevel_tui.diagnosis.messages.kubernetes_messages import extract_core_message
from bevel_tui.records.findings import Finding

#: characters of a sentence that still fits into two lines of a small terminal
SHORT = 160


def list_new_evidence(finding: Finding) -> list[str]:
    """Return the lines of evidence that neither the cause nor an earlier line quotes already."""
    shown_texts = list(split_cause(finding))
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
    """Return a finding's cause in the parts that its rule has written: one sentence, then those that add to it."""
    return (finding.facts.problem or finding.cause, *finding.facts.details)


def get_short_cause(finding: Finding) -> str:
    """Return the first part of `split_cause`. If that is long, return the title of the finding's code."""
    sentence = split_cause(finding)[0]
    if len(sentence) > SHORT and finding.code in BY_CODE:
        return f"{BY_CODE[finding.code].title}."
    return sentence

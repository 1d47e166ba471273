"""The output of `bevel-tui doctor`: text or JSON."""

from __future__ import annotations

import json
from collections.abc import Sequence

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.problem import Problem
from bevel_tui.records.survey import Answer
from bevel_tui.views.state_labels import glyph, join_words, plural, style, word


def text(printer: TextStream, answers: Sequence[Answer]) -> None:
    """Print the answers by topic, each with its remedy if it needs one."""
    width = max((len(answer.subject) for answer in answers), default=0)
    for topic in dict.fromkeys(answer.topic for answer in answers):
        printer.line((topic, "bold"))
        for answer in answers:
            if answer.topic != topic:
                continue
            sign = (f"{glyph(answer.status, unicode=printer.unicode)} {word(answer.status):<7}  ", style(answer.status))
            sentence = f"{answer.subject:<{min(width, 30)}}  {answer.summary}"
            printer.problem(Problem(sentence, answer.remedy or ""), heading=sign, indent=2)
    printer.line("")
    printer.line(_conclusion(answers))


def _conclusion(answers: Sequence[Answer]) -> str:
    """The result in one sentence. Without a context there is no cluster to deploy to."""
    bad = sum(answer.status == "failed" for answer in answers)
    if bad:
        return f"{plural(bad, 'problem')} to fix before you deploy."
    warnings = [answer for answer in answers if answer.status == "warning"]
    rehearsal = " To rehearse: bevel-tui deploy besu-haproxy --sandbox"
    has_no_cluster = any(answer.subject == "contexts" for answer in warnings)
    if topics := [*dict.fromkeys(answer.topic for answer in warnings if answer.subject != "contexts")]:
        return f"Before you deploy, read the warnings about {join_words(topics)}.{rehearsal if has_no_cluster else ''}"
    if has_no_cluster:
        return f"This machine is ready, but no cluster is configured.{rehearsal}"
    return "This machine is ready to deploy."


def to_json(answers: Sequence[Answer]) -> str:
    """A list of `records.survey.Answer` objects."""
    return json.dumps([answer.model_dump(mode="json") for answer in answers], indent=2)

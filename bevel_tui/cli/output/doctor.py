"""The output of `bevel-tui doctor`: text or JSON."""

from __future__ import annotations

import json
from collections.abc import Sequence

from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.records.problem import Problem, Severity
from bevel_tui.records.survey import Answer
from bevel_tui.text.display.state_labels import plural
from bevel_tui.text.enumerations import join_names


def text(printer: TextStream, answers: Sequence[Answer], *, wide: bool = False) -> None:
    """Print the overall result, each problem with its fix, and the topics that passed. `wide` lists every check."""
    state = next((state for state in ("failed", "warning") if any(one.status == state for one in answers)), "ok")
    printer.line(printer.sign(state), (_summarize(answers), "bold"))
    if wide:
        _print_all(printer, answers)
        return
    problems = [answer for answer in answers if answer.status in ("failed", "warning")]
    for answer in sorted(problems, key=lambda answer: answer.status != "failed"):
        severity: Severity = "error" if answer.status == "failed" else "warning"
        subject = answer.topic if answer.subject == answer.topic else f"{answer.topic}, {answer.subject}"
        printer.line("")
        printer.problem(Problem(f"{subject}: {answer.summary}", answer.remedy or "", severity=severity))
    printer.line("")
    _print_other_topics(printer, answers, problems)


def _print_other_topics(printer: TextStream, answers: Sequence[Answer], problems: Sequence[Answer]) -> None:
    """Print the topics that have no problems, and the versions needed for a support request."""
    named_topics = {answer.topic for answer in problems}
    for status, label in (("ok", "OK         "), ("skipped", "Unchecked  ")):
        topics = dict.fromkeys(one.topic for one in answers if one.status == status and one.topic not in named_topics)
        named_topics.update(topics)
        if topics:
            printer.line((label, "dim"), ", ".join(topics), hang=len(label))
    versions = [f"{one.subject} {one.summary}" for one in answers if one.subject in ("bevel-tui", "python")]
    printer.line((f"{', '.join(versions)}; -o wide lists each check", "dim"))


def _print_all(printer: TextStream, answers: Sequence[Answer]) -> None:
    width = min(30, max((len(answer.subject) for answer in answers), default=0))
    for topic in dict.fromkeys(answer.topic for answer in answers):
        printer.line((topic, "bold"))
        for answer in (answer for answer in answers if answer.topic == topic):
            sign = printer.label(answer.status, 9)
            sentence = f"{answer.subject:<{width}}  {answer.summary}"
            printer.problem(Problem(sentence, answer.remedy or ""), heading=sign, indent=2)


def _summarize(answers: Sequence[Answer]) -> str:
    """Summarize the results in one sentence.

    If the only warning is about contexts, the sentence says that no cluster is configured.
    """
    bad = sum(answer.status == "failed" for answer in answers)
    if bad:
        return f"{plural(bad, 'problem')} to fix before you deploy."
    warnings = [answer for answer in answers if answer.status == "warning"]
    topics = [*dict.fromkeys(answer.topic for answer in warnings if answer.subject != "contexts")]
    if topics:
        return f"Before you deploy, read the warnings about {join_names(topics)}."
    if warnings:
        return "This machine is ready, but no cluster is configured."
    return "This machine is ready to deploy."


def to_json(answers: Sequence[Answer]) -> str:
    """Return the results as a JSON list of `records.survey.Answer` objects."""
    return json.dumps([answer.model_dump(mode="json") for answer in answers], indent=2)

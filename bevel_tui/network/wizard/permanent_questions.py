"""List the questions whose answers cannot be changed after the first deployment, so that no wizard skips them."""

from __future__ import annotations

from collections.abc import Container
from dataclasses import dataclass

from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.fields import Field
from bevel_tui.network.wizard.labels import name_field, read_permanent_phrases
from bevel_tui.records.preset_problem import YamlPath


@dataclass(frozen=True, slots=True)
class PermanentQuestion:
    """A question and the section that asks it. `phrase` names the answer, and may be empty."""

    section: questions.Section
    field: Field
    phrase: str


def list_permanent_questions(draft: Draft) -> list[PermanentQuestion]:
    """Return the permanent questions that the draft's ledger has, including the advanced ones."""
    asked: dict[str, tuple[questions.Section, Field]] = {}
    for section in questions.SECTIONS:
        for field in section.list_fields(draft):
            asked.setdefault(name_field(field.path), (section, field))
    permanent = []
    for name, phrase in read_permanent_phrases().items():
        if name in asked:
            section, field = asked[name]
            permanent.append(PermanentQuestion(section, field, phrase.format(field.name_choice(draft.show(field)))))
    return permanent


def find_skipped_question(draft: Draft, shown: Container[YamlPath], section_id: str) -> PermanentQuestion | None:
    """Return the first permanent question that going to a section would skip, given the paths that were `shown`.

    A draft from a preset has no such question, because its author has already answered them all.
    """
    if not draft.is_new:
        return None
    unseen = [each for each in list_permanent_questions(draft) if not (each.field.advanced or each.field.path in shown)]
    for section in questions.SECTIONS:
        if section.id == section_id:
            break
        for question in unseen:
            if question.section is section:
                return question
    return None

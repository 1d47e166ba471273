"""Which of the rules about the steps run, depending on the command's scope and on what is already refused."""

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.permit import Permit
from bevel_tui.plan.decide.decide_steps import decide_steps
from bevel_tui.plan.decide.steps.admission import AdmissionTrial
from bevel_tui.plan.decide.steps.step_actions import PlannedCharts
from bevel_tui.plan.observed.observed_state import NotObserved
from bevel_tui.plan.observed.rbac import MissingPermissions
from bevel_tui.plan.observed.step_questions import PresetSecrets
from bevel_tui.records.effects import Effect
from tests.plan.decide.small_networks import DELETED, EditableModel, delete_claim, make_preset, with_options

BESU = make_preset()
REFUSED_EDIT = Effect(kind="never", reason="it is fixed")
REFUSED_STATE = Effect(action="use-unfinished", subject="node")


class StepAnswers(dict):
    """The model's answers, plus those about charts and admission. No release gets a chart, so Helm is not needed."""

    def __init__(self, known, *, is_permitted=True, unobserved=()):
        self.known, self.is_permitted, self.unobserved = known, is_permitted, unobserved

    def __contains__(self, question):
        return not isinstance(question, self.unobserved)

    def __missing__(self, question):
        if isinstance(question, MissingPermissions):
            answer = () if self.is_permitted else tuple(question.needs)
        elif isinstance(question, PlannedCharts | PresetSecrets | AdmissionTrial):
            answer = {}
        else:
            answer = self.known[question]
        return self.setdefault(question, answer)


def review(scope, *refused, preset=BESU, model=None, answers=(), **options):
    proposal = (model or EditableModel()).propose(preset, **options).evaluate(refused)
    running = replace(proposal.running, answers=StepAnswers(proposal.running.answers, **dict(answers)))
    return with_options(replace(proposal, running=running), scope=scope)


def list_stages(reviewed):
    """Decide the steps, and return the stages that have asked their question."""
    decide_steps(reviewed)
    stages = {PlannedCharts: "actions", MissingPermissions: "permissions", AdmissionTrial: "admission"}
    return list(dict.fromkeys(stages[type(one)] for one in reviewed.running.answers if type(one) in stages))


@pytest.mark.parametrize(
    ("scope", "refused", "stages"),
    [
        ("plan", [], []),
        ("preview", [], ["actions", "admission"]),
        ("preview", [REFUSED_EDIT], ["actions", "admission"]),
        ("execution", [], ["actions", "permissions", "admission"]),
        ("execution", [REFUSED_EDIT], []),
    ],
    ids=["plan", "preview", "refused-preview", "execution", "refused-execution"],
)
def test_only_a_preview_goes_on_after_a_refusal(scope, refused, stages):
    assert list_stages(review(scope, *refused)) == stages


def test_missing_permissions_end_the_decision_and_withdraw_the_permit():
    reviewed = review("execution", answers={"is_permitted": False})
    assert list_stages(reviewed) == ["actions", "permissions"]
    assert decide_steps(reviewed).permit == Permit() != reviewed.permit
    assert decide_steps(review("execution")).permit == reviewed.permit


def test_the_effects_on_the_nodes_need_a_recorded_plan_and_a_state_in_which_nodes_can_start():
    def has_judged_nodes(reviewed):
        return "claim-deleted" in [effect.code for effect in decide_steps(reviewed).effects]

    reviewed = review("preview", REFUSED_EDIT, model=delete_claim(EditableModel()))
    assert has_judged_nodes(reviewed)
    assert not has_judged_nodes(reviewed.evaluate([REFUSED_STATE]))
    assert not has_judged_nodes(with_options(reviewed, plan=reviewed.plan))


@pytest.mark.parametrize(
    ("scope", "has_waited", "terminating"),
    [("execution", False, ["beta-bes"]), ("execution", True, []), ("preview", False, [])],
)
def test_a_run_waits_once_for_a_namespace_that_is_being_deleted(scope, has_waited, terminating):
    model = EditableModel()
    model.put("west", "Namespace", "beta-bes", metadata=DELETED)
    proposal = decide_steps(review(scope, model=model, has_waited=has_waited))
    assert ([step.namespace for step in proposal.terminating], bool(proposal.decisions)) == (
        terminating,
        not terminating,
    )


def test_a_decision_resumes_at_the_rule_that_lacked_an_answer_and_drops_the_large_ones():
    with pytest.raises(NotObserved) as missing:
        decide_steps(review("preview", answers={"unobserved": AdmissionTrial}))
    later = review("preview").running
    assert missing.value.resume(later).decisions == decide_steps(review("preview")).decisions
    assert PlannedCharts not in map(type, later.answers)

    kept = {type(question) for question in decide_steps(review("preview")).running.answers}
    assert kept & {PlannedCharts, PresetSecrets} == {PresetSecrets}


@pytest.mark.parametrize(
    ("left_alone", "texts"),
    [((), []), (("beta",), ["This run skips beta, where a deployment without --as would make changes."])],
)
def test_a_run_says_where_it_leaves_changes_out(left_alone, texts):
    one_cluster = make_preset(("organizations.1.cluster", "east"), ("clusters.1", ...))
    reviewed = review("preview", preset=one_cluster, left_alone=left_alone)
    pending = replace(reviewed, new_record=replace(reviewed.new_record, pending={"beta": ("step",)}))

    def list_texts(proposal):
        return [notice.text for notice in decide_steps(proposal).notices if notice.code == "others-differ"]

    assert (list_texts(reviewed), list_texts(pending)) == (texts, [])

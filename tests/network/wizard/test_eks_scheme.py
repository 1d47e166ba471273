"""The wizard asks for the scheme of a new load balancer on EKS."""

from bevel_tui.network.rules.load_balancers import AWS_SCHEME
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import SWITCH, Draft
from bevel_tui.records.survey import SurveyRow
from tests.platforms.networks import CLUSTERS, besu

SCHEME = (SWITCH, "scheme", 0)


def list_asked(draft):
    return [
        field.path
        for group in questions.SECTIONS["addresses"].groups(draft)
        for field in group.fields
        if not field.advanced
    ]


def test_answer_becomes_the_annotation_of_that_cluster():
    draft = Draft.of(besu("haproxy"))
    assert SCHEME in list_asked(draft) and (SWITCH, "scheme", 1) not in list_asked(draft)
    assert draft.evaluate().network.clusters[0].gateway_annotations == {}
    draft.set(SCHEME, "internal")
    assert draft.evaluate().network.clusters[0].gateway_annotations[AWS_SCHEME] == "internal"


def test_running_network_is_not_asked():
    draft = Draft.of(besu("haproxy"))
    draft.record_survey_row(SurveyRow(context=CLUSTERS[0]["context"], server="", provider="EKS", networks=("net",)))
    assert SCHEME not in list_asked(draft)

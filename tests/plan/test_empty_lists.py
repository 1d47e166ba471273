"""An empty list that stands for a permanent default gets a warning, but only if the user wrote it."""

import pytest

from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import parse
from bevel_tui.network.save import dump
from bevel_tui.plan.build import build
from bevel_tui.plan.empty_lists import report_empty_lists
from bevel_tui.records.preset_problem import EMPTY_LIST
from tests.laws.cases import BASES
from tests.laws.cluster_model import ClusterModel
from tests.network.documents import build_network

FABRIC = BASES["fabric"]


@pytest.mark.parametrize(
    "path", ["channels", "channels.0.participants", "chaincodes.0.channels", "chaincodes.0.organizations"]
)
def test_the_plan_and_the_run_warn(path):
    network = build_network(FABRIC, (f"platform.{path}", []))
    proposal = ClusterModel().propose(network)
    (notice,) = [one for one in proposal.notices if one.code == EMPTY_LIST]
    assert notice.text in build(network).notes
    assert not list(report_empty_lists(parse(dump(network))))


def test_reordering_a_running_network_causes_no_warning():
    channels = [{"name": "trade"}, {"name": "bills"}]
    running = resolve_defaults(build_network(FABRIC, ("platform.channels", channels)))
    reordered = build_network(FABRIC, ("platform.channels", channels[::-1]))
    assert not list(report_empty_lists(resolve_defaults(reordered, running, running)))

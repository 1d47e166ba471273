"""The board that a deployment fills in: its rows, its columns, its marks, and that it ends as `status` begins."""

import pytest

from bevel_tui import api
from bevel_tui.network.ledger.services import list_ledger_nodes
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.run.outcome_exit_code import to_planned_step
from bevel_tui.records import events as ev
from bevel_tui.records.checks import CheckResult
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.board.deployment import build_run_board
from bevel_tui.views.board.layout import draw_board
from bevel_tui.views.board.role_columns import title_roles
from bevel_tui.views.board.step_columns import LEDGER_ROLES, find_role
from bevel_tui.views.state import RunView
from tests.ui.deploy_states import link_held
from tests.ui.replayed_sessions import load_recording
from tests.views.hosts.sample_links import early_links


def start_run(network):
    steps = tuple(to_planned_step(step) for step in api.plan(network).steps if step.managed)
    clusters = tuple(cluster.name for cluster in network.clusters)
    return RunView.of(
        [ev.RunStarted(network="n", plan="p", platform=network.platform.type, clusters=clusters, steps=steps)]
    )


def read_rows(board):
    return [" ".join(strip_styles(line).split()) for line in draw_board(board, Canvas(200)).lines]


@pytest.mark.parametrize(
    ("preset", "titles"),
    [
        ("fabric-two-clusters", "GATEWAY DNS LINKS CA ORDERER PEER CHANNELS"),
        ("fabric-chaincode", "SERVICES ORDERER PEER CHAINCODE CHANNELS"),
        ("besu-one-cluster", "SETUP VALIDATOR MEMBER"),
        ("quorum-two-clusters", "GATEWAY DNS LINKS SETUP VALIDATOR MEMBER"),
        ("corda-two-clusters", "GATEWAY DNS LINKS SETUP P2P SERVICE NOTARY NODE"),
        ("corda-enterprise-two-clusters", "GATEWAY DNS LINKS SETUP SERVICES NOTARY NODE"),
        ("indy-two-clusters", "GATEWAY LINKS SETUP STEWARD"),
        ("substrate-two-clusters", "GATEWAY DNS LINKS SETUP IPFS VALIDATOR MEMBER"),
    ],
)
def test_each_ledger_has_its_roles_and_every_node(preset, titles):
    network = api.load(preset)
    view = start_run(network)
    board = build_run_board(view, network)
    assert read_rows(board)[0] == f"CLUSTER ORG {titles}"
    assert [row.organization for row in board.rows] == [one.name for one in network.organizations]
    assert {row.state for row in board.rows} == {"planned"}
    roles = {(step.organization, step.release): find_role(step) for step in view.steps.values()}
    assert {key: role for key, role in roles.items() if role in LEDGER_ROLES} == {
        (node.organization, node.release): node.role for node in list_ledger_nodes(network)
    }
    assert not any("…" in strip_styles(line)[-1:] for line in draw_board(board, Canvas(78)).lines)


def test_chaincode_servers_have_the_last_role_column_on_every_board():
    titles = title_roles(["ca", "chaincode", "orderer", "peer"], LEDGER_ROLES)
    assert list(titles.values()) == ["CA", "ORDERER", "PEER", "CHAINCODE"]


def test_another_operators_row_has_only_what_a_check_has_seen():
    network = seen_by(api.load("fabric-two-clusters"), ["carrier"])
    view = start_run(network)
    assert read_rows(build_run_board(view, network))[1] == "east supplychain (theirs)"
    reached = CheckResult(id="tcp-connect", cluster="east", target="a:443", status="ok", summary="")
    view.apply(ev.CheckDone(result=reached))
    assert read_rows(build_run_board(view, network))[1] == "east supplychain ● (theirs)"
    assert read_rows(build_run_board(view))[1] == "east ● (theirs)"


def test_a_blocked_link_is_one_numbered_cause():
    board = build_run_board(RunView.of(link_held()))
    assert (board.locate_cause(1), board.locate_cause(2)) == (("carrier", "LINKS"), None)


def test_an_unproven_link_is_not_marked_as_working():
    results = tuple(one.model_copy(update={"status": "skipped"}) for one in early_links(["east", "west"]))
    events = [event for event in load_recording("besu-haproxy") if event.type != "check-done"]
    board = build_run_board(RunView.of([*events, ev.LinksTested(results=results)]))
    assert [row.cells["LINKS"].state for row in board.rows] == ["unknown", "unknown"]


@pytest.mark.parametrize(
    ("check_id", "category", "column"),
    [("dns-address", "dns", "DNS"), ("tcp-connect", "connection", "GATEWAY"), ("protocol", "ledger", "MEMBER")],
)
def test_a_failed_check_marks_the_first_broken_hop(check_id, category, column):
    view = RunView.of(load_recording("besu-haproxy"))
    for check in view.checks:
        if (check.id, check.cluster) == (check_id, "west"):
            view.apply(ev.CheckDone(result=check.model_copy(update={"status": "failed", "category": category})))
    assert build_run_board(view).locate_cause(1) == ("carrier", column)

"""The review's rows: what they call permanent, what they say about access, and what the search finds."""

import pytest

from bevel_tui import api
from bevel_tui.network.wizard.answers import ACCESS, Draft
from bevel_tui.network.wizard.questions import SECTIONS
from bevel_tui.network.wizard.settings import RunningSettings, find_lock, list_settings
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.review.review_rows import ReviewTable, draw_row

OPEN_RPC = "Anyone who reaches a gateway can read the ledger and send transactions over JSON-RPC"


def propose(ledger, access="everyone"):
    draft = Draft()
    draft.pick(("bevel-east", "bevel-west"))
    draft.set(("platform", "type"), ledger)
    draft.set(("clusters", 0, "domain"), "east.acme.org")
    draft.set(ACCESS, access)
    return draft


def find_rows(draft, running=None):
    return {row.label: row for row in ReviewTable(draft, None, running).list_common()}


@pytest.mark.parametrize("ledger", PLATFORMS)
def test_whatever_a_running_network_locks_was_called_permanent(ledger):
    draft = propose(ledger)
    running = Draft.of(draft.evaluate().network)
    locked = {key for key, setting in list_settings(running).items() if find_lock(running, setting.field)}
    changeable = {row.key for row in ReviewTable(draft, None).search("") if row.group == "changeable"}
    assert locked and not locked & changeable


@pytest.mark.parametrize(("ledger", "own"), [("fabric", ["State database"]), ("besu", ["Consensus", "Chain ID"])])
def test_the_permanent_rows_come_first_and_are_locked_later(ledger, own):
    draft = propose(ledger)
    permanent = ["Network name", "Ledger", *own, "Keys", "Names"]
    rows = find_rows(draft)
    assert (
        [label for label, row in rows.items() if row.group == "permanent"] == permanent == list(rows)[: len(permanent)]
    )
    network = draft.evaluate().network
    draft.load(network)
    permanent.remove("Names")  # others can join
    assert [label for label, row in find_rows(draft, RunningSettings(network, draft)).items() if row.lock] == permanent


def test_a_rare_permanent_setting_gets_a_row_once_it_is_set():
    draft = propose("fabric")
    assert "carrier: MSP ID" not in find_rows(draft)
    draft.set(("organizations", 1, "fabric", "msp_id"), "Ships")
    assert find_rows(draft)["carrier: MSP ID"].group == "permanent"


def test_the_review_says_who_must_keep_an_orderer():
    assert find_rows(propose("fabric"))["Names"].table.note == "supplychain must keep an orderer."


@pytest.mark.parametrize("width", [60, 77, 150])
def test_the_table_never_shortens_a_context(width):
    context = "arn:aws:eks:eu-west-1:123456789012:cluster/oslo"
    draft = propose("besu")
    draft.pick([context, "lima"])
    lines = [strip_styles(line) for line in draw_row(find_rows(draft)["Names"], 10, Canvas(width))]
    assert max(map(len, lines)) <= width
    assert "".join(lines).count(context) == 1


@pytest.mark.parametrize(
    ("ledger", "access", "ranges", "state", "text"),
    [
        ("besu", "everyone", None, "warning", OPEN_RPC),
        ("besu", "everyone", ["192.0.2.0/24"], "warning", OPEN_RPC),
        ("besu", None, None, "", "Members, and clients with a token"),
        ("quorum", None, ["192.0.2.0/24"], "", "Members, and clients with a token, only from 192.0.2.0/24"),
        ("besu", "ranges", ["192.0.2.0/24"], "", "Only from 192.0.2.0/24"),
        ("corda", None, ["192.0.2.0/24"], "", "Only from 192.0.2.0/24"),
        ("fabric", "ranges", ["192.0.2.0/24"], "", "Only from 192.0.2.0/24"),
        ("fabric", None, None, "", "Members only"),
    ],
)
def test_access_is_a_warning_while_strangers_have_a_way_in(ledger, access, ranges, state, text):
    draft = propose(ledger, access)
    draft.set(("exposure", "source_ranges"), ranges)
    row = find_rows(draft)["Access"]
    assert (row.state, row.text) == (state, text)


@pytest.mark.parametrize(
    ("words", "section"),
    [
        ("vault", "keys"),
        ("rfc2136", "dns"),
        ("prometheus", "monitoring"),
        ("carrier peers", "organizations"),
        ("storageclass", "clusters"),
        ("mirror", "images"),
    ],
)
def test_the_search_finds_settings_without_a_row(words, section):
    assert ReviewTable(propose("fabric"), None).search(words)[0].section == section


@pytest.mark.parametrize(
    ("words", "key"),
    [("source_ranges", "access"), ("address ranges", "access"), ("rpc_token", "access"), ("vault.ca", "keys")],
)
def test_the_search_leads_to_the_choice_that_a_setting_needs(words, key):
    assert [row.key for row in ReviewTable(propose("besu", "everyone"), None).search(words)] == [key]


@pytest.mark.parametrize("label", ["Version", "Images", "Scheduling"])
def test_the_search_starts_with_the_row_of_that_name(label):
    assert ReviewTable(propose("besu"), None).search(label.lower())[0].label == label


def test_the_storage_class_is_permanent():
    assert {row.group for row in ReviewTable(propose("besu"), None).search("storageclass")} == {"permanent"}


def test_a_secret_that_was_typed_by_mistake_is_in_no_row():
    draft = propose("besu", "token")
    draft.set(("exposure", "rpc_token"), "hunter2")
    assert "hunter2" not in repr(ReviewTable(draft, None).search(""))


def test_an_edit_shows_both_values_and_can_be_undone():
    network = api.load("fabric-two-clusters")
    draft = Draft.of(network)
    running = RunningSettings(network, draft)
    draft.set(("organizations", 1, "fabric", "peers"), 3)
    table = ReviewTable(draft, None, running)
    (row,) = table.search("carrier peers")
    assert row.text == "1 → 3"
    table.undo_edits(row)
    assert draft.evaluate().network == network


def test_the_domain_of_a_new_cluster_can_be_entered_in_a_running_network():
    network = api.load("fabric-two-clusters")
    draft = Draft.of(network)
    running = RunningSettings(network, draft)
    draft.pick([*draft.contexts, "north"])
    fields = [field for field in SECTIONS["names"].list_fields(draft) if field.path[-1] == "domain"]
    assert {field.path for field in fields} - running.list_locked_paths(draft, fields) == {("clusters", 2, "domain")}

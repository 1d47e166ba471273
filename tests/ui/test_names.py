"""The Names page with other companies' rows, and a member who opens the founder's file on another machine."""

import pytest
from textual import events

from bevel_tui import api
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.wizard.member_rows import MemberRow, add_rows, make_row
from bevel_tui.network.wizard.shared_preset import dump_shared
from bevel_tui.operations.deploy.handoff.create_keys import OrganizationKey
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.ui.widgets.form import FieldRow
from bevel_tui.ui.wizard import consortium
from bevel_tui.ui.wizard.existing_networks import open_preset
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step import create_step_screen
from tests.ui.snapshot import run_app, settle
from tests.ui.wizard import (
    assert_shows,
    edit_running_network,
    get_current_step,
    open_row,
    open_wizard,
    press,
    ready_context,
    type_text,
)

OWN_KEY, OTHER_KEY = (SigningKey.generate().public_keys[0] for _ in range(2))
CONTEXTS = [ready_context("acme-prod"), ready_context("globex-prod")]


def format_row(network):
    return MemberRow(network, "besu", "globex", "globex", "globex.example.org", OTHER_KEY.split()[1]).format()


@pytest.fixture
def failures(monkeypatch):
    """Creating a key raises these errors one by one, and then returns `OWN_KEY`."""
    errors = []

    async def create_signing_keys(network, change, _options):
        assert change == "create"
        if errors:
            raise errors.pop()
        return [OrganizationKey(one.name, OWN_KEY, True, False) for one in network.organizations if one.managed]

    monkeypatch.setattr(api, "create_signing_keys", create_signing_keys)
    return errors


async def test_a_running_network_only_lets_rows_come_and_go(monkeypatch, tmp_path):
    app, setup = edit_running_network(monkeypatch, tmp_path)
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await open_row(pilot, "names")
        before = setup.draft.document()
        assert [row.field.path for row in app.screen.query(FieldRow)] == [("~", "records")]
        app.screen.query_one("#paste").focus()
        await settle(pilot)
        for _ in range(2):
            app.post_message(events.Paste(format_row("besu-haproxy")))
            await settle(pilot)
            assert setup.draft.list_names("organizations") == ["supplychain", "carrier", "globex"]
            await press(pilot, "up", "delete")
            assert setup.draft.document() == before
        app.post_message(events.Paste(format_row("besu-haproxy")))
        await settle(pilot)
        assert_shows(pilot, "Added globex.")
        await press(pilot, "escape")
        assert (get_current_step(pilot), setup.draft.document()) == ("review", before)


async def test_a_members_row_outlasts_a_failure_and_a_restart(failures, monkeypatch, tmp_path):
    failures.append(BevelError(Code.USAGE, "The cluster has refused."))
    app, setup = open_wizard(monkeypatch, tmp_path, CONTEXTS)
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "down", "down", "enter", "r", "space", "down", "space", "ctrl+r")
        assert (get_current_step(pilot), setup.draft.contexts) == ("row", ("globex-prod",))
        assert_shows(pilot, "needs a domain")
        setup.draft.set(("clusters", 0, "domain"), "globex.example.org")
        await press(pilot, "enter")
        assert_shows(pilot, "The cluster has refused.")
        await press(pilot, "escape", "enter")
        row = make_row(setup.draft)
        await press(pilot, "escape")
        assert get_current_step(pilot) == "clusters"
    app, setup = open_wizard(monkeypatch, tmp_path, CONTEXTS)
    async with run_app(app, (80, 24)) as pilot:
        assert_shows(pilot, "waits for the founder's file")
        await press(pilot, "enter")
        assert_shows(pilot, "Open the founder's file")
        await press(pilot, "r")
        await settle(pilot)
        assert_shows(pilot, "Send this line to the founder", f"key={row.key}", "Copy the row")


async def found_network(path):
    """Write the file for a member whose row has `OTHER_KEY`, and return the founder's wizard."""
    founder = Setup()
    founder.draft.pick(["acme-prod"])
    add_rows(founder.draft, format_row("besu-network"))
    founder.draft.set(("clusters", 0, "domain"), "acme.example.com")
    founder.draft.set(("consortium", "exchange", "git"), "git@git.example.com:exchange.git")
    await consortium.write_shared_file(founder, path)
    return founder


async def test_a_renamed_founder_is_told_of_its_new_key(failures, tmp_path):
    founder = await found_network(tmp_path / "sent.yaml")
    founder.draft.set(("organizations", 0, "name"), "apex")
    assert consortium.must_send_file(founder)
    text = consortium.describe_sending(founder, founder.draft.evaluate().network)
    assert "in namespace apex-bes of context acme-prod" in text


async def test_a_file_without_the_key_from_the_members_row_is_refused(failures, monkeypatch, tmp_path):
    path = tmp_path / "besu-network-for-members.yaml"
    await found_network(path)
    path.write_text(path.read_text().replace(OWN_KEY, SigningKey.generate().public_keys[0]))
    app, setup = open_wizard(monkeypatch, tmp_path, CONTEXTS)
    setup.begin_joining()
    setup.draft.pick(["globex-prod"])
    setup.draft.set(("clusters", 0, "domain"), "globex.example.org")
    await consortium.create_member_key(setup)
    with pytest.raises(BevelError) as refusal:
        consortium.find_membership(setup, consortium.load_shared_file(path))
    assert refusal.value.code == Code.SIGNING_KEY
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "home", "enter", "f", "enter")
        assert_shows(pilot, "does not have the signing key of globex")


async def test_without_its_draft_a_member_says_who_and_where_it_is(failures, monkeypatch, tmp_path):
    path = tmp_path / "received.yaml"
    founder = await found_network(path)
    assert path.read_text() == dump_shared(founder.draft.evaluate().network)
    app, setup = open_wizard(monkeypatch, tmp_path, CONTEXTS)
    async with run_app(app, (80, 24)) as pilot:
        open_preset(app, setup, path)
        await settle(pilot)
        assert_shows(pilot, "Have you sent your row?")
        await press(pilot, "enter", "enter", "down", "enter")
        await settle(pilot)
        assert_shows(pilot, "globex globex globex.example.org globex-prod", "acme.example.com another company")
        assert not consortium.must_send_file(setup)
        await open_row(pilot, "exchange")
        await press(pilot, "tab")
        await type_text(pilot, "https://git.example.com/exchange.git")
        await press(pilot, "ctrl+n")
        assert_shows(pilot, "Exchange https://git.example.com/exchange.git")
        assert not consortium.must_send_file(setup), "the exchange's address is each operator's own"

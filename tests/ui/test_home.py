"""The home screen with its drafts, the choice of where the clusters come from, and what the review and the settings show."""

from __future__ import annotations

import asyncio
import json
import os
import stat
import time
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest

from bevel_tui import api
from bevel_tui.cli.setup import WizardOptions, build_wizard
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.wizard import tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.network.wizard.settings import describe_default, list_settings
from bevel_tui.records.errors import BevelError
from bevel_tui.system import locations
from bevel_tui.ui.deployment.session import Deployment
from bevel_tui.ui.widgets.dialog import Dialog
from bevel_tui.ui.wizard.drafts import DraftStore, export_answers
from bevel_tui.ui.wizard.session import Hooks, Setup
from bevel_tui.ui.wizard.step import create_step_screen
from bevel_tui.views.dashboard.network_list import summarize_networks
from bevel_tui.views.network_state import NetworkState
from tests.marks import repeated
from tests.sample_events import SampleRuns
from tests.ui.dashboard.sample_snapshots import healthy
from tests.ui.replayed_sessions import ReplayedSession
from tests.ui.snapshot import read_screen, run_app, settle, wait_for_text
from tests.ui.wizard import DeployRequests, open_wizard, ready_context


async def press(pilot, *keys):
    for key in keys:
        await pilot.press(key)
        await settle(pilot)
        await pilot.app.workers.wait_for_complete()
        await settle(pilot)


def start_answers(name="trade"):
    setup = Setup()
    setup.begin()
    setup.draft.pick(["oslo"])
    setup.draft.set(("name",), name)
    setup.store_draft("platform")
    return setup


def list_draft_names():
    return sorted(draft.name for draft in DraftStore().read_all().values())


async def test_quitting_keeps_invalid_answers_for_the_next_start(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path, [ready_context("oslo")])
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter", "ctrl+n")
        setup.draft.set(("name",), "No Name")
        answers = setup.draft.document()
        await pilot.press("ctrl+q")
    assert app.return_value == 0

    app, setup = open_wizard(monkeypatch, tmp_path, [ready_context("oslo")])
    async with run_app(app, (80, 24)) as pilot:
        assert "✎ No Name  Draft" in read_screen(app) and "step 2 of 4" in read_screen(app)
        await press(pilot, "enter")
        assert app.screen.section_id == "platform"
        assert setup.draft.document() == answers
        await press(pilot, "escape", "escape", "delete", "y")
        assert "Draft" not in read_screen(app)
    assert list_draft_names() == []


async def test_home_names_the_missing_kubeconfig_and_a_drafts_age_and_clusters():
    path = locations.state() / "drafts" / f"{start_answers().draft_id}.json"
    os.utime(path, (0, time.time() - 3.5 * 86400))
    app, _ = build_wizard(WizardOptions("~/absent", speed=1))
    async with run_app(app, (80, 24)):
        assert "No kubeconfig was found at ~/absent." in read_screen(app)
        assert "trade  Draft, 3 days ago" in read_screen(app) and "step 2 of 4 · oslo" in read_screen(app)


def test_only_this_sessions_drafts_are_mentioned_on_exit(tmp_path):
    start_answers("earlier")
    setup = start_answers()
    assert setup.describe_kept_drafts() == "Your answers for trade are saved as a draft. To continue:\n  bevel-tui"
    setup.save(tmp_path / "trade.yaml")
    assert setup.describe_kept_drafts() == ""


async def test_a_resumed_step_shows_the_proposals_of_a_late_survey(monkeypatch, tmp_path):
    rows = [ready_context("oslo", simulated=True), ready_context("rome", simulated=True)]
    app, _ = open_wizard(monkeypatch, tmp_path, rows)
    earlier = start_answers()
    earlier.draft.pick(["oslo", "rome"])
    earlier.draft.set(("clusters", 0, "domain"), "not valid")
    earlier.store_draft("domains")
    may_respond = asyncio.Event()

    async def survey(*_):
        await may_respond.wait()
        for row in rows:
            yield row

    monkeypatch.setattr(api, "look", survey)
    async with run_app(app, (80, 24)) as pilot:
        await pilot.press("enter")
        await wait_for_text(pilot, "Who runs where?")
        may_respond.set()
        await press(pilot, "f12")
        assert "rome.example.test" in read_screen(app)


async def test_an_empty_list_of_contexts_has_no_count(monkeypatch, tmp_path):
    app, _ = open_wizard(monkeypatch, tmp_path, [], hooks=Hooks(deploy=DeployRequests()))
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter")
        assert "2 of 2 selected" in read_screen(app)
        await press(pilot, "up", "left")
        assert "No clusters were found." in read_screen(app) and "selected" not in read_screen(app)


async def test_every_source_can_be_left_again(monkeypatch, tmp_path):
    async def stop():
        pass

    async def start(_contexts):
        return SimpleNamespace(kubeconfig=Path("sandbox"), stop=stop)

    app, setup = open_wizard(monkeypatch, tmp_path, hooks=Hooks(sandbox=start, deploy=DeployRequests()))
    contexts = {
        None: (ready_context("oslo"), ready_context("lima")),
        "sandbox": (ready_context("bevel-east"), ready_context("bevel-west")),
    }
    monkeypatch.setattr(api, "contexts", contexts.__getitem__)
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter", "up", "left")
        assert setup.draft.contexts == ("bevel-east", "bevel-west") and "oslo" not in read_screen(app)
        await press(pilot, "escape")
        assert "Draft" not in read_screen(app)
        await press(pilot, "enter")
        assert (setup.kubeconfig, list(setup.rows), setup.draft.contexts) == (None, ["oslo", "lima"], ())
        await press(pilot, "space", "up", "right")
        assert setup.is_local and "oslo" not in read_screen(app)
        await press(pilot, "left")
        assert (list(setup.rows), setup.draft.contexts) == (["oslo", "lima"], ("oslo",))


@pytest.mark.parametrize(
    ("path", "typed"),
    [
        (("vault", "token"), "hunter2"),
        (("registry", "password"), "hunter2"),
        (("dns", "rfc2136", "key"), "hunter2"),
        (("exposure", "rpc_token"), "hunter2"),
        (("platform", "account_password"), "hunter2"),
        (("organizations", 1, "fabric", "ca_admin"), "hunter2"),
        (("vault", "address"), "https://ann:hunter2@vault.example.com"),
        (("charts", "ledger", "repository"), "https://hunter2@charts.example.com"),
    ],
)
def test_a_draft_has_no_secret(path, typed):
    draft = Draft()
    draft.pick(["oslo", "lima"])
    draft.set(path, typed)
    draft.set(("platform", "type"), "fabric")  # the answers for Besu are kept, too
    assert "hunter2" not in export_answers(draft)


@pytest.mark.parametrize("preset", ["besu-haproxy", "fabric-chaincode"])
def test_a_draft_restores_references_and_all_other_answers(preset):
    draft = Draft.of(api.load(preset))
    draft.set(("~", "images"), "private")
    draft.set(("registry", "password"), {"env": "PASSWORD"})
    draft.set(("probe", "image"), "acme/probe:1@sha256:abc")
    restored = Draft()
    restored.restore(json.loads(export_answers(draft)))
    assert restored.document() == draft.document()


def test_another_network_does_not_replace_a_draft():
    setup = start_answers("first")
    setup.begin()
    setup.store_draft()
    start_answers("second")
    assert list_draft_names() == ["first", "second"]
    assert {stat.S_IMODE(path.stat().st_mode) for path in (locations.state() / "drafts").iterdir()} == {0o600}


def test_saving_the_preset_removes_its_draft(tmp_path):
    start_answers().save(tmp_path / "trade.yaml")
    assert list_draft_names() == []


@pytest.mark.parametrize(("has_succeeded", "rehearsal", "left"), [(True, False, 0), (True, True, 1), (False, False, 1)])
def test_a_draft_stays_until_real_clusters_have_its_network(has_succeeded, rehearsal, left):
    setup = start_answers()
    network = setup.draft.evaluate().network
    setup.submit(network)
    setup.store_draft()
    deployment = Deployment(network=network, options=RunOptions(), rehearsal=rehearsal)
    runs = [SimpleNamespace(deployment=deployment, has_succeeded=has_succeeded, running=False)]
    setup.remove_deployed_drafts(runs)
    assert len(list_draft_names()) == left
    assert bool(setup.list_drafts(runs)) == (not has_succeeded)


@pytest.mark.parametrize("is_edited", [False, True])
async def test_a_draft_forgets_a_preset_that_has_changed(is_edited, tmp_path):
    setup = start_answers()
    path = tmp_path / "trade.yaml"
    setup.save(path)
    setup.draft.set(("dns", "ttl"), 45)
    setup.store_draft()
    if is_edited:
        path.write_text(path.read_text() + "monitoring: {}\n")
    later = Setup()
    await later.continue_draft(*later.list_drafts([]).popitem())
    assert (later.draft.get(("dns", "ttl")), later.saved) == (45, None if is_edited else path)


async def test_a_damaged_draft_gives_an_error():
    setup = start_answers()
    (locations.state() / "drafts" / "other.json").write_text("[1]")
    ((draft_id, stored),) = setup.list_drafts([]).items()
    with pytest.raises(BevelError):
        await setup.continue_draft(draft_id, replace(stored, answers='{"tree": 1}'))


async def test_quitting_warns_if_the_draft_cannot_be_written(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path)
    locations.state().mkdir(parents=True, exist_ok=True)
    (locations.state() / "drafts").write_text("not a folder")
    setup.draft.pick(["oslo"])
    setup.store_draft()
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "ctrl+q")
        assert isinstance(app.screen, Dialog) and "Your answers will be lost" in read_screen(app)


async def test_the_home_screen_says_when_its_own_run_waits(monkeypatch, tmp_path):
    app, _ = open_wizard(monkeypatch, tmp_path)
    recorded = healthy()
    (summary,) = summarize_networks(recorded, api.diagnose(recorded))
    waiting = NetworkState("waiting", "The deployment needs DNS records for east.example.com")
    monkeypatch.setattr("bevel_tui.views.network_state.evaluate_run", lambda _view: waiting)
    monkeypatch.setattr(ReplayedSession, "running", True)
    monkeypatch.setattr(ReplayedSession, "network", summary.facts.name)
    async with run_app(app, (80, 24)) as pilot:
        run = ReplayedSession(SampleRuns().failed)
        run.deployment = Deployment(network=api.load("besu-haproxy"), options=RunOptions())
        app.sessions.append(run)
        app.screen._show_networks([summary])
        await settle(pilot)
        assert "Waiting for you" in read_screen(app) and "Enter Show the run" in read_screen(app)
        app.sessions.clear()
        await run.ended()


@pytest.mark.parametrize(("preset", "nodes"), [repeated("besu-haproxy", 6), ("fabric-two-clusters", 8)])
async def test_the_review_warns_about_east_once_and_draws_every_counted_node(preset, nodes, monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path)
    setup.begin(api.load(preset))
    async with run_app(app, (200, 40)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await settle(pilot)
        (counts,) = [row.text for row in app.screen.query_one("#answers").table.rows if row.key == "nodes"]
        assert sum(int(word) for word in counts.split() if word.isdecimal()) == nodes
        assert read_screen(app).count("○") == nodes
        assert read_screen(app).count("Losing ") == 1


async def test_deploying_during_a_run_returns_to_that_run(monkeypatch, tmp_path):
    deployed = DeployRequests()
    app, setup = open_wizard(monkeypatch, tmp_path, hooks=Hooks(deploy=deployed))
    network = api.load("besu-haproxy")
    setup.begin(network)
    shown = []
    monkeypatch.setattr(app, "show_run", shown.append)
    monkeypatch.setattr(ReplayedSession, "running", True)
    monkeypatch.setattr(ReplayedSession, "network", network.name)
    async with run_app(app, (80, 24)) as pilot:
        run = ReplayedSession(SampleRuns().failed)
        run.deployment = Deployment(network=network, options=RunOptions())
        app.sessions.append(run)
        await app.push_screen(create_step_screen("review", setup))
        await settle(pilot)
        await press(pilot, "ctrl+n")
        assert (shown, deployed.calls) == ([run], [])
        app.sessions.clear()
        await run.ended()


async def test_editing_opens_on_the_settings_that_can_change(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path)
    network = api.load("fabric-two-clusters")
    setup.begin(network)
    setup.lock_settings(network)
    async with run_app(app, (120, 40)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await settle(pilot)
        assert app.focused.selected_row.key == "names" and "Namespace" not in read_screen(app)
        await pilot.press("slash", *"namesp")
        await settle(pilot)
        assert "carrier-net" in read_screen(app)


def test_omitted_settings_show_the_values_of_the_running_network():
    draft = Draft.of(api.load("fabric-two-clusters"))
    settings = [each for each in list_settings(draft).values() if each.owner == "carrier"]
    values = {each.field.label: describe_default(draft, each) for each in settings}
    assert (values["MSP ID"], values["CA admin password"]) == ("carrierMSP", "generated")


def test_the_chaincode_form_shows_every_way_to_provide_the_code():
    fields = tables.list_fields(("platform", "chaincodes", 0))
    shown = {field.path[3:] for field in fields if not field.advanced}
    assert {("source",), ("registry",), ("repository", "url"), ("external", "image")} <= shown

"""Drafts store no passwords, and continuing one changes no answer without saying so."""

import json

import pytest

from bevel_tui import api
from bevel_tui.masking.url_credentials import strip_credentials
from bevel_tui.ui.wizard.drafts import StoredDraft
from bevel_tui.ui.wizard.session import Setup
from tests.marks import repeated
from tests.ui import snapshot
from tests.ui.wizard import get_current_step, open_wizard, press, ready_context

PRESET = """\
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform:
  type: fabric
  channels: [{name: main}]
  chaincodes:
    - name: assets
      external: {image: "ghcr.io/a/b:1.0"}
      env: {CONTACT: "mailto:ops@example.test", READ: "pg://ann:hunter2@db/a", WRITE: "pg://bob:hunter3@db/a"}
gateway: {type: haproxy}
clusters:
  - name: east
    context: east
    domain: east.example.test
    gateway_service: NodePort
    gateway_address: 192.0.2.1
    gateway_node_ports: {443: 32443}
organizations:
  - {name: alpha, cluster: east, fabric: {orderers: 1, peers: 1}}
"""
PEERS = ("organizations", 0, "fabric", "peers")
ENV = ("platform", "chaincodes", 0, "env")


@pytest.mark.parametrize("password", ["hunter2", "ab/cd", "12/cd", "p@ss", "a b", "a#b?c", "a:b", "a://b"])
@pytest.mark.parametrize("scheme", ["https://", "redis://", ""])
def test_a_password_is_removed_whatever_it_contains(scheme, password):
    for user in ("ann", "ann@example.test"):
        assert strip_credentials(f"{scheme}{user}:{password}@db.test:8200/v1") == f"{scheme}db.test:8200/v1"


@pytest.mark.parametrize(
    "text",
    [
        "http://hunter2@a.test",
        "https://a/hunter2@a.test",
        "https://a.test?access_token=hunter2",
        "https://ann:hunter2",
        "https://ann:1hunter2",
    ],
)
def test_tokens_and_unfinished_urls_are_removed(text):
    assert "hunter2" not in strip_credentials(text)


@pytest.mark.parametrize(
    "text",
    [
        "mailto:ops@example.test",
        "Contact: ops@example.test",
        "git@example.test:team/code",
        "ssh://git@example.test:22/code",
        "enode://ab12@192.0.2.1:30303",
        "https://example.test/@team/code",
        "https://[2001:db8::1]:8200",
        "example.test:5000/probe:1@sha256:abc",
    ],
)
def test_values_without_credentials_are_unchanged(text):
    assert strip_credentials(text) == text


@pytest.fixture
def path(tmp_path):
    path = tmp_path / "trade.yaml"
    path.write_text(PRESET)
    return path


def edit(path, *, has_file=True):
    setup = Setup()
    setup.begin(api.load(str(path)), path if has_file else None)
    setup.draft.set(PEERS, 2)
    return setup


async def quit_and_continue(setup, running=None):
    setup.store_draft()
    later = Setup()
    draft_id, stored = later.list_drafts([]).popitem()
    assert "hunter" not in stored.answers
    return later, await later.continue_draft(draft_id, stored, running)


async def test_saving_a_continued_draft_changes_only_what_was_edited(path):
    setup, _ = await quit_and_continue(edit(path))
    setup.draft.set(PEERS, 3)
    setup, missing = await quit_and_continue(setup)
    setup.save(path)
    assert (path.read_text(), missing) == (PRESET.replace("peers: 1", "peers: 3"), [])


async def test_a_draft_without_a_file_takes_passwords_from_the_running_network(path):
    first = edit(path, has_file=False)
    second, missing = await quit_and_continue(first, api.load(str(path)))
    assert (second.draft.document(), missing) == (first.draft.document(), [])


async def test_a_typed_password_is_reported_and_not_replaced_by_the_old_one(path):
    setup = edit(path)
    setup.draft.set(ENV, {"READ": "pg://ann:hunter4@db/a", "RENAMED": "pg://bob:hunter3@db/a"})
    setup, missing = await quit_and_continue(setup)
    assert setup.draft.get(ENV) == {"READ": "pg://db/a", "RENAMED": "pg://bob:hunter3@db/a"}
    assert missing == [(*ENV, "READ")]


async def test_a_value_that_has_changed_in_the_preset_is_reported(path):
    setup = edit(path)
    path.write_text(PRESET.replace("hunter3@db", "hunter3@other"))
    _, missing = await quit_and_continue(setup)
    assert missing == [(*ENV, "WRITE")]


async def test_the_home_screen_names_the_values_to_enter_again(path, monkeypatch, tmp_path):
    app, _ = open_wizard(monkeypatch, tmp_path, [ready_context("east")])
    setup = edit(path)
    setup.draft.set(ENV, {"READ": "pg://ann:hunter4@db/a", "WRITE": "pg://bob:hunter3@db/a"})
    setup.store_draft("clusters")
    async with snapshot.run_app(app, (80, 24)) as pilot:
        await pilot.press("enter")
        await snapshot.settle(pilot)
        await app.workers.wait_for_complete()
        await snapshot.settle(pilot)
        assert [notification.message for notification in app._notifications] == [
            "Drafts don't store URLs with passwords. Enter these values again: platform.chaincodes[0].env.READ"
        ]


@pytest.mark.parametrize(
    ("stored_step", "step"),
    [("gateway", "gateway"), repeated("domains", "names"), repeated("review", "names"), ("services", "names")],
)
async def test_a_draft_of_version_0_10_opens_as_a_closed_network(stored_step, step, monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path, [ready_context("east"), ready_context("west")])
    clusters = [{"context": "east", "domain": "east.acme.org"}, {"context": "west"}]
    tree = {"gateway": {}, "clusters": clusters, "organizations": [{"name": "mint"}, {}], "dns": {}}
    answers = {
        "tree": tree,
        "platform": None,
        "settings": {},
        "switches": [],
        "is_new": True,
        "kept_layout": None,
        "has_exposure": False,
    }
    setup.drafts.write(
        "old", StoredDraft("besu-network", "Hyperledger Besu", stored_step, "step 4 of 6", "own", json.dumps(answers))
    )
    async with snapshot.run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter")
        await snapshot.settle(pilot)
        assert (get_current_step(pilot), setup.draft.reach) == (step, "token")
        assert setup.draft.list_names("organizations") == ["mint", "carrier"]

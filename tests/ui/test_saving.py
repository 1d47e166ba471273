"""The preset file belongs to the user: saving keeps its text, and an editor can change it at any time."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.network.shipped import names
from bevel_tui.network.wizard import tables
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.records.errors import BevelError
from bevel_tui.ui.widgets.dialog import Dialog
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.step import create_step_screen
from tests.ui.snapshot import run_app
from tests.ui.wizard import assert_shows, open_wizard, press, type_text

PRESET = """\
# Our network. Ask Ann before you change it.
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform:
  type: fabric
  version: "2.5.4"  # pinned
gateway: {type: haproxy}
clusters:
- name: east
  context: east
  domain: east.acme.org
organizations:
# the founder
- name: supplychain
  cluster: east
  fabric:
    orderers: 3
    peers: 2  # one for each zone
# joined in May
- name: carrier
  cluster: east

# the zone is Bob's
dns:
  mode: manual
# the end
"""
CHAINCODE = "  chaincodes:\n  - name: assets  # by hand\n    external: {image: acme/assets}\ngateway:"


def opened(folder: Path, text: str = PRESET, setup: Setup | None = None) -> tuple[Setup, Path]:
    path, setup = folder / "trade.yaml", setup or Setup()
    path.write_text(text)
    setup.begin(api.load(str(path)), path)
    return setup, path


@pytest.mark.parametrize(
    ("answer", "old", "new"),
    [
        (lambda draft: None, "", ""),
        (lambda draft: draft.set(("organizations", 0, "fabric", "peers"), 3), "peers: 2", "peers: 3"),
        (lambda draft: draft.set(("organizations", 0, "fabric", "peers"), 1), "peers: 2", "peers: 1"),
        (lambda draft: draft.set(("organizations", 1, "name"), "no"), "name: carrier", "name: 'no'"),
        (lambda draft: draft.remove_organization(1), "# joined in May\n- name: carrier\n  cluster: east\n", ""),
        (Draft.add_organization, "\n# the zone", "- name: east\n  cluster: east\n\n# the zone"),
    ],
    ids=["nothing", "value", "default", "rename", "remove", "add"],
)
def test_saving_changes_only_the_lines_of_the_answer(
    tmp_path: Path, answer: Callable[[Draft], object], old: str, new: str
) -> None:
    setup, path = opened(tmp_path)
    answer(setup.draft)
    setup.save(path)
    assert path.read_text() == PRESET.replace(old, new)


@pytest.mark.parametrize("name", ["besu-two-clusters", "fabric-chaincode", "indy-one-cluster"])
def test_a_shipped_preset_keeps_its_comments(tmp_path: Path, name: str) -> None:
    assert name in names()
    text = (Path(__file__).parents[2] / "presets" / f"{name}.yaml").read_text()
    setup, path = opened(tmp_path, text)
    setup.draft.set(("name",), "mine")
    setup.save(path)
    assert api.load(str(path)).name == "mine"
    assert [line.partition("#")[2] for line in path.read_text().splitlines() if "#" in line] == [
        line.partition("#")[2] for line in text.splitlines() if "#" in line
    ]


def test_a_linked_private_file_stays_linked_and_private(tmp_path: Path) -> None:
    setup, path = opened(tmp_path)
    target = path.rename(tmp_path / "target.yaml")
    target.chmod(0o640)
    path.symlink_to(target)
    setup.draft.set(("name",), "other")
    setup.save(path)
    assert path.is_symlink() and api.load(str(target)).name == "other"
    assert target.stat().st_mode & 0o777 == 0o640
    assert sorted(file.name for file in tmp_path.glob("*.yaml*")) == ["target.yaml", "trade.yaml"]


def test_a_file_that_is_half_edited_is_not_overwritten(tmp_path: Path) -> None:
    setup, path = opened(tmp_path)
    path.write_text(PRESET + "registry: [")
    setup.draft.add_organization()
    with pytest.raises(BevelError):
        setup.save(path)
    assert path.read_text() == PRESET + "registry: ["


async def test_edits_in_the_file_and_in_the_wizard_are_both_kept(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path)
    _, path = opened(tmp_path, setup=setup)
    async with run_app(app, (80, 24)) as pilot:
        app.push_screen(create_step_screen("organizations", setup))
        await press(pilot, "2", "plus")
        await type_text(pilot, "claims")
        path.write_text(PRESET.replace("gateway:", CHAINCODE))
        await press(pilot, "ctrl+s", "enter")
        assert isinstance(app.screen, Dialog)
        await press(pilot, "k", "escape", "3")
        assert_shows(pilot, "acme/assets")
    platform = api.load(str(path)).platform
    assert ([c.name for c in platform.channels], [c.name for c in platform.chaincodes]) == (
        ["allchannel", "claims"],
        ["assets"],
    )
    assert "# by hand" in path.read_text() and not setup.dirty


@pytest.mark.parametrize("is_saved", [True, False], ids=["saved", "unsaved"])
async def test_e_takes_over_what_the_editor_has_written(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, is_saved: bool
) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path)
    _, path = opened(tmp_path, setup=setup)
    if not is_saved:
        setup.begin(api.load(str(path)))
    editor = tmp_path / "editor.py"
    editor.write_text("import sys\nopen(sys.argv[1], 'a').write('monitoring: {}  # typed\\n')\n")
    monkeypatch.setenv("VISUAL", f"{sys.executable} {editor}")
    monkeypatch.setattr(app, "suspend", contextlib.nullcontext)
    async with run_app(app, (120, 50)) as pilot:
        app.push_screen(create_step_screen("review", setup))
        await press(pilot, "1", "E")
        assert_shows(pilot, "monitoring: {}")
    setup.save(tmp_path / "later.yaml")
    assert "# typed" in (tmp_path / "later.yaml").read_text()


def test_chaincodes_and_users_are_added_without_yaml(tmp_path: Path) -> None:
    setup, _ = opened(tmp_path)
    draft = setup.draft
    _, _, chaincodes, users = tables.list_tables(draft)
    chaincode = tables.add_entry(draft, chaincodes)
    assert draft.evaluate().at(chaincode)
    draft.set((*chaincode, "repository", "url"), "git.acme.org/assets.git")
    draft.set((*chaincode, "repository", "url"), None)
    draft.set((*chaincode, "external", "image"), "acme/assets")
    user = tables.add_entry(draft, users, 1)
    network = draft.evaluate().network
    assert network is not None, draft.evaluate().errors
    assert network.platform.chaincodes[0].external.image == "acme/assets"
    assert [user.name for user in network.organizations[1].fabric.users] == ["user"]
    tables.remove_entry(draft, user)
    assert tables.list_entries(draft, users) == []

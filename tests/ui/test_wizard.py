"""The wizard's screens, driven by keyboard: each path through them, invalid input, going back, and their snapshots."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widgets import DataTable, Input, OptionList

from bevel_tui import api
from bevel_tui.clusters.survey.providers import find_gateways
from bevel_tui.network import load
from bevel_tui.plan.graph import Plan
from bevel_tui.platforms.common.versions.version_facts import read_current
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.survey import SurveyRow
from bevel_tui.ui.widgets.choice import ChoiceList
from bevel_tui.ui.widgets.dialog import Dialog
from bevel_tui.ui.wizard.context_rows import column_widths, shortened
from bevel_tui.ui.wizard.file_dialog import FileDialog
from bevel_tui.ui.wizard.session import Hooks, Setup
from bevel_tui.ui.wizard.start import StartScreen
from tests.marks import repeated
from tests.platforms.besu.partners import make_file
from tests.ui.contrast import assert_legible
from tests.ui.snapshot import press_yes, read_screen, run_app, settle, wait_for_text
from tests.ui.wizard import (
    CLUSTERS,
    EAST,
    WEST,
    DeployRequests,
    assert_shows,
    get_current_step,
    go_to_review,
    open_row,
    open_wizard,
    press,
    ready_context,
    type_text,
    unqueried_context,
    wait_until_idle,
)

Snapshot = Callable[[Pilot[Any], str], None]


async def select_two_clusters(pilot: Pilot[Any]) -> None:
    """On the start screen, create a network and select the first two contexts."""
    await wait_until_idle(pilot)
    await press(pilot, "enter")
    assert get_current_step(pilot) == "clusters"
    await press(pilot, "space", "down", "space")


@pytest.mark.parametrize(
    ("size", "themed_screens"),
    [
        # each change of the theme styles all open screens again, so one screen stands for those with its widgets
        pytest.param((80, 24), ("start", "clusters"), id="80x24"),
        pytest.param((120, 40), (), id="120x40"),
        repeated((80, 24), ("names-wrong", "review", "review-preset", "deploy-asks"), id="later-themes"),
    ],
)
async def test_every_screen_at_every_size(
    size: tuple[int, int],
    themed_screens: tuple[str, ...],
    snapshot: Snapshot,
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
) -> None:
    monkeypatch.setattr(Plan, "id", "0123456789ab")  # the real one changes with every change of a chart's values
    app, _setup = open_wizard(
        monkeypatch, tmp_path, hooks=Hooks(sandbox=_fail_to_start_sandbox, deploy=DeployRequests())
    )
    async with run_app(app, size) as pilot:

        async def seen(name: str) -> None:
            await settle(pilot)
            await wait_until_idle(pilot)
            snapshot(pilot, name)
            if name in themed_screens:
                await assert_legible(pilot)

        await wait_until_idle(pilot)
        await seen("start")
        await select_two_clusters(pilot)
        await seen("clusters")
        await press(pilot, "ctrl+n")
        await seen("platform")
        await press(pilot, "down", "enter")
        await seen("gateway")
        await press(pilot, "enter", "ctrl+n")
        await seen("names-wrong")
        await type_text(pilot, "east.acme.org")
        await press(pilot, "ctrl+n")
        await seen("access")
        await press(pilot, "enter")
        await seen("review")
        await open_row(pilot, "nodes")
        await seen("organizations")
        await press(pilot, "escape")
        for number, view in (("1", "preset"), ("2", "plan")):
            await press(pilot, number)
            await seen(f"review-{view}")
        await press(pilot, "ctrl+s")
        await seen("save")
        await press(pilot, "escape", "ctrl+n")
        await seen("deploy-asks")


async def _fail_to_start_sandbox(_contexts: list[str]) -> Any:
    raise BevelError(Code.SANDBOX, "The sandbox did not start.", details=("no memory",))


async def test_wizard_saves_and_deploys_a_new_preset(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    deployed = DeployRequests()
    app, setup = open_wizard(monkeypatch, tmp_path, hooks=Hooks(deploy=deployed))
    async with run_app(app, (120, 40)) as pilot:
        await select_two_clusters(pilot)
        await press(pilot, "ctrl+e")  # name the second cluster
        await type_text(pilot, "west")
        for section in ("platform", "gateway", "names"):
            await press(pilot, "ctrl+n")  # next step
            assert get_current_step(pilot) == section
        app.screen.query_one("#field-clusters-1-domain").focus()
        await wait_until_idle(pilot)
        await type_text(pilot, "west.acme.org")
        await press(pilot, "ctrl+n", "enter")
        await wait_for_text(pilot, "Ready to deploy")
        await press(pilot, "3")
        assert_shows(pilot, "besu-network", "in the firewall for east", "15010")
        assert str(setup.text()).count("validators: 2") == 2  # four validators, spread over both clusters
        await press(pilot, "ctrl+n")
        assert isinstance(app.screen, Dialog)
        await press(pilot, "s")  # save, then deploy
        assert isinstance(app.screen, FileDialog)
        await press(pilot, "enter")
        path = Path("besu-network.yaml")
        assert path.is_file()
        network = load.load(str(path))
        ((deployed_network, kubeconfig, saved_path),) = deployed.calls
        assert (deployed_network.name, kubeconfig, saved_path) == ("besu-network", None, path)
        assert deployed_network == network
        assert api.plan(network).id == api.plan(setup.draft.evaluate().network).id  # type: ignore[arg-type]
        # The wizard derives east's domain from that of west, and its provider from its EKS context.
        assert network.clusters[0].domain == "east.acme.org"
        assert network.clusters[0].provider == "aws"
        assert not setup.dirty
        app.clear_notifications()
        await press(pilot, "1")  # the first tab of the review
        assert_shows(pilot, "bevel-tui deploy besu-network.yaml", api.plan(network).id)
        # The start screen offers the saved preset next time.
        assert setup.recent is not None and setup.recent.paths() == (path.absolute(),)


async def test_back_loses_nothing(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"), ready_context("kind-b")))
    setup.rows.clear()
    async with run_app(app, (80, 24)) as pilot:
        await select_two_clusters(pilot)
        setup.draft.set(("clusters", 1, "domain"), "b.acme.org")
        await press(pilot, "ctrl+n", "down", "space", "ctrl+n", "ctrl+n", "ctrl+n", "down", "down", "space")
        assert get_current_step(pilot) == "access"
        before = setup.draft.document()
        for section in ("names", "gateway", "platform", "clusters"):
            await press(pilot, "escape")
            assert get_current_step(pilot) == section
            assert setup.draft.document() == before
        await press(pilot, "escape")
        assert isinstance(app.screen, StartScreen)
        await press(pilot, "enter")
        assert get_current_step(pilot) == "clusters"
        assert setup.draft.document() == before
        assert_shows(pilot, "[x]", "2 of 2 selected")
        await press(pilot, "ctrl+n", "ctrl+n", "ctrl+n", "ctrl+n", "ctrl+n")
        assert get_current_step(pilot) == "review"
        assert setup.draft.document() == before


async def test_wrong_input_is_told_at_its_field_and_stops_there(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path)
    async with run_app(app, (120, 40)) as pilot:
        await wait_until_idle(pilot)
        await press(pilot, "enter", "ctrl+n")
        assert get_current_step(pilot) == "clusters"
        assert_shows(pilot, "Select at least one cluster")
        await press(pilot, "down", "space", "up", "space", "ctrl+e")
        await type_text(pilot, "East!")
        assert_shows(pilot, "✗ can contain only lower-case")
        await press(pilot, "ctrl+n")
        assert get_current_step(pilot) == "clusters"
        await type_text(pilot, "east")
        setup.draft.set(("clusters", 1, "domain"), "east.acme.org")
        setup.draft.set(("clusters", 0, "domain"), "west.acme.org")
        await press(pilot, "ctrl+n")
        assert get_current_step(pilot) == "platform"
        await press(pilot, "ctrl+e")
        field = app.screen.query_one("#field-platform-version", Input)
        await type_text(pilot, "a b")
        assert_shows(pilot, "✗ must be an image tag")
        await press(pilot, "ctrl+n")
        assert get_current_step(pilot) == "platform" and app.focused is field
        await press(pilot, "ctrl+e", "ctrl+e", "ctrl+e")
        field = app.screen.query_one("#field-platform-version", Input)
        assert app.focused is field and field.value == "a b"  # more settings and fewer; whoever types goes on typing
        field.value = ""
        await press(pilot, "tab")
        assert (field.value, field.placeholder) == (
            "",
            read_current("besu"),
        )  # what is left empty is the proposal again
        await press(pilot, "ctrl+n", "ctrl+n")
        domain = app.screen.query_one("#field-clusters-1-domain", Input)
        before = domain.value
        domain.value = "a_b"
        await press(pilot, "ctrl+n")
        assert get_current_step(pilot) == "names" and app.focused is domain
        assert_shows(pilot, "✗ Domain: must be a DNS name")
        domain.value = before
        await press(pilot, "ctrl+n", "enter")
        await open_row(pilot, "nodes")
        await press(pilot, "enter")
        app.screen.query_one("#field-organizations-0-besu-validators", Input).focus()
        await wait_until_idle(pilot)
        await type_text(pilot, "many")
        assert_shows(pilot, "✗ must be an integer")
        await type_text(pilot, "1")  # the other organization has two
        assert_shows(pilot, "! with 3 validators")  # three stand the loss of none: unwise, and allowed
        await press(pilot, "ctrl+n")
        assert get_current_step(pilot) == "review"
        assert setup.draft.evaluate().network is not None


async def test_the_review_follows_clusters_that_answer_late(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path)
    async with run_app(app, (120, 40)) as pilot:
        await select_two_clusters(pilot)
        await go_to_review(pilot)
        assert_shows(pilot, "Some answers have errors")
        for context in setup.draft.contexts:
            setup.record_survey_row(replace(setup.rows[context], simulated=True))
        await wait_for_text(pilot, "example.test")


async def test_the_review_leads_back_to_what_is_wrong(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, hooks=Hooks(deploy=DeployRequests()))
    async with run_app(app, (120, 40)) as pilot:
        await select_two_clusters(pilot)
        await go_to_review(pilot)
        assert get_current_step(pilot) == "review"
        assert_shows(pilot, "Some answers have errors", "east: Domain")
        await press(pilot, "ctrl+n")
        assert get_current_step(pilot) == "review"
        await press(pilot, "ctrl+s")
        assert get_current_step(pilot) == "review"
        await press(pilot, "enter")
        assert get_current_step(pilot) == "names"
        assert app.focused is not None and app.focused.id == "field-clusters-0-domain"
        await type_text(pilot, "east.acme.org")
        await press(pilot, "ctrl+n", "enter", "down", "enter")
        assert get_current_step(pilot) == "review"
        assert str(setup.text()).count("validators: 2") == 2


async def test_organizations_are_a_table(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"), ready_context("kind-b")))
    async with run_app(app, (120, 40)) as pilot:
        await select_two_clusters(pilot)
        setup.draft.set(("clusters", 0, "domain"), "a.acme.org")
        await go_to_review(pilot)
        await open_row(pilot, "nodes")
        table = app.screen.query_one("#organizations", DataTable)
        assert_shows(pilot, "orga (founder)", "orgb")
        await press(pilot, "plus")
        assert table.row_count == 3 and isinstance(app.focused, Input)
        await type_text(pilot, "bank")
        assert_shows(pilot, "bank")
        table.focus()
        await press(pilot, "shift+up", "shift+up")
        assert_shows(pilot, "bank (founder)")
        # the newcomer has changed no nodes of the others
        assert [setup.draft.get(("organizations", i, "besu", "validators")) for i in (1, 2)] == [2, 2]
        await press(pilot, "down", "minus")
        assert [setup.draft.get(("organizations", i, "name")) for i in range(2)] == ["bank", "orgb"]
        await press(pilot, "up", "minus", "minus")
        assert table.row_count == 1
        assert_shows(pilot, "at least one organization")


async def test_two_contexts_of_one_cluster_are_one(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path)
    async with run_app(app, (120, 40)) as pilot:
        await select_two_clusters(pilot)
        await press(pilot, "down", "down", "space")
        assert_shows(pilot, "west-reader and west-admin are the same cluster")
        assert len(setup.draft.clusters) == 2
        await press(pilot, "end", "space")  # contexts that do not answer come last
        assert_shows(pilot, "old-lab.example.com:6443: Connection", "must be reachable")
        assert setup.draft.contexts[2] == "old-lab"
        await press(pilot, "space")
        assert len(setup.draft.clusters) == 2


async def test_login_key_appears_only_if_a_login_is_needed(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, _setup = open_wizard(monkeypatch, tmp_path)
    logged: list[str] = []

    async def log_in(context: str, _kubeconfig: str | None = None) -> None:
        logged.append(context)

    monkeypatch.setattr(api, "log_in", log_in)
    async with run_app(app, (120, 40)) as pilot:
        await select_two_clusters(pilot)
        await press(pilot, "L")
        assert logged == []
        await press(pilot, "down", "L")
        assert logged == ["gke-prod"]


async def test_secrets_and_charts_are_tried(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"),))
    monkeypatch.delenv("NO_TOKEN", raising=False)
    monkeypatch.setenv("REGISTRY_USER", "someone")
    async with run_app(app, (110, 70)) as pilot:
        await wait_until_idle(pilot)
        await press(pilot, "enter")
        draft = setup.draft
        draft.set(("~", "keys"), "vault")
        draft.set(("~", "images"), "private")
        draft.set(("~", "charts"), "path")
        draft.set(("vault", "address"), "https://vault.example.com")
        draft.set(("vault", "token"), {"env": "NO_TOKEN"})
        draft.set(("registry", "server"), "registry.example.com")
        draft.set(("registry", "username"), {"env": "REGISTRY_USER"})
        draft.set(("registry", "password"), {"file": "/missing/password"})
        draft.set(("charts", "ledger", "path"), str(tmp_path))
        await go_to_review(pilot)
        for row, results in {
            "keys": ["✗ environment variable NO_TOKEN is not set"],
            "images": ["✓ found", "cannot be read: No such file"],
            "charts": ["✗ Chart besu-genesis"],
        }.items():
            await open_row(pilot, row)
            await press(pilot, "ctrl+t")
            assert_shows(pilot, *results)
            assert "someone" not in read_screen(app)
            await press(pilot, "escape")


async def test_a_choice_by_key_click_and_list(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"),))
    async with run_app(app, (80, 24)) as pilot:
        await wait_until_idle(pilot)
        await press(pilot, "enter", "ctrl+e")
        provider = app.screen.query_one("#field-clusters-0-provider")
        provider.focus()
        await press(pilot, "enter")
        assert isinstance(app.screen, ChoiceList)
        await press(pilot, "home", "enter")
        assert setup.draft.get(("clusters", 0, "provider")) == "aws"
        await press(pilot, "left")
        assert setup.draft.get(("clusters", 0, "provider")) == "other"
        await press(pilot, "ctrl+n", "ctrl+e")
        await settle(pilot)
        consensus = app.screen.query_one("#field-platform-consensus")
        await pilot.click(consensus, offset=(10, 1))
        await wait_until_idle(pilot)
        assert setup.draft.get(("platform", "consensus")) == "ibft2"


async def test_a_gateway_that_became_impossible_is_proposed_anew(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (ready_context("kind-a"),))
    async with run_app(app, (80, 24)) as pilot:
        await wait_until_idle(pilot)
        await press(pilot, "enter", "ctrl+n", "ctrl+n")
        assert_shows(pilot, "● No gateway")
        await press(pilot, *["up"] * 9, "down", "space")
        assert setup.draft.gateway == "ambassador"
        await press(pilot, "escape", "down", "space", "ctrl+n")
        assert setup.draft.platform == "fabric"
        assert setup.draft.gateway == "none"


async def test_a_gateway_of_the_cluster_is_offered(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    found = find_gateways([], [{"metadata": {"namespace": "edge", "name": "public"}}])
    app, setup = open_wizard(monkeypatch, tmp_path, (replace(ready_context("kind-a"), gateways=found),))
    async with run_app(app, (80, 24)) as pilot:
        await wait_until_idle(pilot)
        await press(pilot, "enter", "ctrl+n", "down", "space", "ctrl+n", "up", "space")
        setup.draft.set(("~", "reach"), "everyone")
        setup.draft.set(("clusters", 0, "domain"), "a.example.org")
        network = setup.draft.evaluate().network
        existing = network.clusters[0].existing_gateway
        assert (network.gateway.type, existing.namespace, existing.name) == ("gateway-api", "edge", "public")


async def test_the_wizard_offers_clusters_on_this_machine(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    deployed = DeployRequests()
    app, setup = open_wizard(monkeypatch, tmp_path, (), hooks=Hooks(deploy=deployed))
    async with run_app(app, (80, 24)) as pilot:
        await wait_until_idle(pilot)
        await press(pilot, "enter")
        assert_shows(pilot, "2 of 2 selected", "to be created")
        await go_to_review(pilot)
        await press(pilot, "ctrl+n")
        assert_shows(pilot, "local.besu-network.west")
        await press_yes(pilot)
    assert [cluster.domain for cluster in deployed.calls[0][0].clusters] == ["east.example.test", "west.example.test"]
    assert setup.command().endswith(" --local")


async def test_the_sandbox_is_first_without_a_kubeconfig(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    stopped: list[str] = []

    class Clusters:
        kubeconfig = tmp_path / "sandbox"

        async def stop(self) -> None:
            stopped.append("stopped")

    async def start(contexts: list[str]) -> Clusters:
        found.extend(ready_context(name, simulated=True, version="v1.34.2+simulated") for name in contexts)
        return Clusters()

    found: list[Any] = []
    app, setup = open_wizard(monkeypatch, tmp_path, (), hooks=Hooks(sandbox=start))

    def contexts(_kubeconfig: str | None = None) -> tuple[Any, ...]:
        return tuple(unqueried_context(r.context) for r in found)

    async def survey(_kubeconfig: str | None = None, names: Any = None) -> Any:
        for r in found:
            yield r

    monkeypatch.setattr(api, "contexts", contexts)
    monkeypatch.setattr(api, "look", survey)
    async with run_app(app, (80, 24)) as pilot:
        await wait_until_idle(pilot)
        assert app.screen.query_one(OptionList).highlighted_option.id == "new"
        await press(pilot, "enter")
        assert get_current_step(pilot) == "clusters"
        assert_shows(pilot, "simulated", "[x]")
        await go_to_review(pilot)
        network = setup.draft.evaluate().network
        assert network is not None
        assert [c.domain for c in network.clusters] == ["east.example.test", "west.example.test"]
        assert setup.kubeconfig == str(Clusters.kubeconfig)
        await press(pilot, "4")
        assert_shows(pilot, "--sandbox")
    assert stopped == ["stopped"]


async def test_a_sandbox_that_does_not_start_is_told(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, _setup = open_wizard(monkeypatch, tmp_path, (), hooks=Hooks(sandbox=_fail_to_start_sandbox))
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "enter")
        assert isinstance(app.screen, Dialog)
        assert_shows(pilot, "did not start", "no memory")
        await press(pilot, "escape")
        assert isinstance(app.screen, StartScreen)


async def test_presets_are_opened_by_name_by_path_and_again(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (EAST, WEST))
    (tmp_path / "mine.yaml").write_text("nonsense: [")
    async with run_app(app, (120, 40)) as pilot:
        await wait_until_idle(pilot)
        ways = app.screen.query_one(OptionList)
        ways.highlighted = ways.get_option_index("import")
        await press(pilot, "enter", "p")
        await type_text(pilot, "mine.yaml")
        await press(pilot, "enter")
        assert isinstance(app.screen, Dialog)
        assert_shows(pilot, "mine.yaml at line 2")
        await press(pilot, "escape", "enter", "p")
        await type_text(pilot, "fabric-ch")
        await press(pilot, "tab", "enter")
        assert get_current_step(pilot) == "review"
        await press(pilot, "1")
        assert_shows(pilot, "assettransfer")
        assert not setup.dirty
        await press(pilot, "ctrl+s")
        await type_text(pilot, "mine.yaml")
        await press(pilot, "enter")
        assert_shows(pilot, "Press Enter again to replace it")
        await type_text(pilot, "other.yaml")
        assert "again to replace" not in read_screen(app), "another name is typed"
        await type_text(pilot, "mine.yaml")
        await press(pilot, "enter")
        assert_shows(pilot, "Press Enter again to replace it")
        await press(pilot, "enter")
        assert load.load("mine.yaml") == api.load("fabric-chaincode")
        await press(pilot, "escape", "escape")  # the first one closes the tab
        assert get_current_step(pilot) == "clusters"


def test_the_table_of_clusters_has_the_columns_that_have_room():
    for room in range(72, 200):
        _check_columns(room)


def _check_columns(room: int) -> None:
    columns = column_widths(room)
    assert sum(columns.values()) + 2 * len(columns) <= room
    name = "arn:aws:eks:eu-west-1:123456789012:cluster/east"
    short = shortened(name, columns["Context"])
    assert len(short) <= columns["Context"] and short.startswith("arn:aws") and short.endswith("cluster/east")


async def test_the_first_paint_waits_for_no_cluster(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, CLUSTERS)
    gate = asyncio.Event()

    async def survey(_kubeconfig: str | None = None, names: Any = None) -> Any:
        await gate.wait()
        for found in CLUSTERS:
            yield found

    monkeypatch.setattr(api, "look", survey)
    async with run_app(app, (120, 40)) as pilot:
        await settle(pilot)
        await pilot.press("enter")
        await settle(pilot)
        assert_shows(pilot, "old-lab", "· pending", "0 of 6 selected")
        await pilot.press("space")
        await settle(pilot)
        assert setup.draft.contexts == (EAST.context,)
        gate.set()
        await wait_until_idle(pilot)
        assert_shows(pilot, "● ready", "unreachable", "EKS")


def test_a_setup_without_answers_has_nothing_to_lose() -> None:
    assert not Setup().dirty


def test_simulated_clusters_are_known_as_such_before_they_answer() -> None:
    setup = Setup()
    setup.simulated = SimpleNamespace(kubeconfig=Path("kubeconfig"))  # type: ignore[assignment]
    setup.record_survey_row(SurveyRow(context="bevel-east", server="https://127.0.0.1:1", state="waiting"))
    assert setup.rows["bevel-east"].simulated


async def test_colon_goes_from_the_start_to_its_entries(monkeypatch, tmp_path) -> None:
    app, _setup = open_wizard(monkeypatch, tmp_path)
    async with run_app(app, (80, 24)) as pilot:
        screen = pilot.app.screen
        assert isinstance(screen, StartScreen)
        places = {place.title: place.run for place in screen.places()}
        assert {"New network", "Import"} <= places.keys()
        places["New network"]()
        await wait_until_idle(pilot)
        await settle(pilot)
        assert "Clusters" in read_screen(pilot.app)


async def test_down_opens_the_examples_on_a_small_terminal(monkeypatch, tmp_path) -> None:
    app, _setup = open_wizard(monkeypatch, tmp_path)
    async with run_app(app, (80, 24)) as pilot:
        await press(pilot, "down", "enter", "p", "down", "down")
        assert_shows(pilot, "path to a file")
        await press(pilot, "enter")
        assert get_current_step(pilot) == "review"


async def test_the_gateway_that_is_there_can_be_chosen(monkeypatch, tmp_path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, (EAST, WEST))
    async with run_app(app, (120, 40)) as pilot:
        await select_two_clusters(pilot)
        await press(pilot, "ctrl+n", "down", "space", "ctrl+n", "up", "up", "space")
        assert setup.draft.document()["clusters"][1]["existing_gateway"] == {"namespace": "edge", "service": "haproxy"}
        await press(pilot, "down", "space")
        assert "existing_gateway" not in setup.draft.document()["clusters"][1]


async def test_entering_a_genesis_asks_for_enodes_instead_of_a_consensus(monkeypatch, tmp_path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path)
    monkeypatch.chdir(tmp_path)
    Path("g.json").write_text(make_file().text)
    async with run_app(app, (80, 24)) as pilot:
        await wait_until_idle(pilot)
        await select_two_clusters(pilot)
        await press(pilot, "ctrl+n", "ctrl+e", "tab")
        await type_text(pilot, "g.json")
        assert_shows(pilot, "External nodes")
        settings = setup.draft.document()["platform"]
        assert (settings["genesis"], "block_period" in settings) == ("g.json", False)


THREE_CLUSTERS = [ready_context(f"kind-{name}", simulated=True) for name in ("east", "west", "north")]


@pytest.mark.parametrize(
    ("size", "verdict"),
    [
        ((80, 24), "✓ The ledger keeps running without any one cluster."),
        pytest.param((140, 40), "✓ The ledger keeps running without any one cluster.", marks=pytest.mark.repeated),
    ],
    ids=["80x24", "140x40"],
)
async def test_the_drawing_says_what_the_loss_of_each_cluster_does(monkeypatch, tmp_path, size, verdict) -> None:
    app, _setup = open_wizard(monkeypatch, tmp_path, THREE_CLUSTERS)
    async with run_app(app, size) as pilot:

        async def read_signs() -> str:
            await settle(pilot)
            return "".join(text[0] for text in read_screen(app).split("if lost: ")[1:])

        await select_two_clusters(pilot)
        assert await read_signs() == "!!"
        await press(pilot, "down", "space")
        assert await read_signs() == "✓✓✓"
        await press(pilot, "ctrl+n", "down", "ctrl+r")
        await open_row(pilot, "nodes")
        await press(pilot, "enter", "tab", "tab", "3")
        assert await read_signs() == "!✓✓"
        assert_shows(pilot, "Losing east stops the ledger.")
        await press(pilot, "backspace", "ctrl+n")
        await settle(pilot)
        assert_shows(pilot, verdict, "Each organization must keep an orderer.")


async def test_next_and_skip_take_the_highlighted_answer(monkeypatch, tmp_path) -> None:
    app, setup = open_wizard(monkeypatch, tmp_path, THREE_CLUSTERS)
    async with run_app(app, (80, 24)) as pilot:
        await select_two_clusters(pilot)
        await press(pilot, "ctrl+n", "down", "down", "ctrl+n")
        assert (get_current_step(pilot), setup.draft.platform) == ("platform", "besu")  # "Other ledgers" only unfolds
        await press(pilot, "ctrl+n")
        assert (get_current_step(pilot), setup.draft.platform) == ("gateway", "quorum")
        await press(pilot, "ctrl+n", "ctrl+n", "down", "ctrl+n")
        await settle(pilot)
        assert (get_current_step(pilot), setup.draft.reach) == ("review", "ranges")  # a trial's ranges are proposed
        await press(pilot, "escape", "escape", "escape", "down", "ctrl+r")
        assert (get_current_step(pilot), setup.draft.gateway) == ("review", "ambassador")


async def test_the_description_and_the_footer_follow_the_cursor_to_an_unselected_ledger(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path)
    async with run_app(app, (80, 24)) as pilot:
        await select_two_clusters(pilot)
        await press(pilot, "ctrl+n", "down")
        await wait_for_text(pilot, "space Select")
        assert_shows(pilot, "Each is visible only to its organizations.")
        await press(pilot, "space")
        assert (setup.draft.platform, app.screen.get_key_label("select")) == ("fabric", "")


async def test_the_review_is_not_ready_before_the_clusters_are_checked(monkeypatch, tmp_path):
    app, setup = open_wizard(monkeypatch, tmp_path)
    forecast = asyncio.get_running_loop().create_future()
    monkeypatch.setattr(type(setup), "read_forecast", lambda *_: forecast)
    async with run_app(app, (80, 24)) as pilot:
        await select_two_clusters(pilot)
        for context in setup.draft.contexts:
            setup.record_survey_row(replace(setup.rows[context], simulated=True))
        await press(pilot, "ctrl+n", "ctrl+n", "ctrl+n", "ctrl+n")
        await pilot.press("ctrl+n")
        await wait_for_text(pilot, "◐ Checking…")
        forecast.set_result(setup.estimate(setup.draft.evaluate().network))
        await wait_for_text(pilot, "✓ Ready to deploy")

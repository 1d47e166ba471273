"""`bevel-tui presets` lists every preset, starting with the recommended ones."""

import pytest
from click.testing import CliRunner

from bevel_tui.cli.presets import command
from bevel_tui.network import shipped
from bevel_tui.network.ledger.fatal_losses import list_critical_clusters
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.load import load
from bevel_tui.records.errors import BevelError


def test_in_a_pipe_every_unindented_line_starts_with_a_name():
    lines = CliRunner().invoke(command).output.splitlines()
    names = [line.split()[0] for line in lines if not line.startswith(" ")]
    assert names[0] == "besu-three-clusters"
    assert tuple(sorted(names)) == shipped.names()


def test_on_a_terminal_all_presets_fit_one_screen(capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    command(["--all"], standalone_mode=False)
    text = capsys.readouterr().out
    assert set(shipped.names()) <= set(text.replace(",", " ").split())
    assert len(text.splitlines()) < 23 and max(map(len, text.splitlines())) < 80


def test_on_a_terminal_only_six_presets_are_listed_by_default(capsys, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    monkeypatch.setattr("sys.stdout.isatty", lambda: True)
    command([], standalone_mode=False)
    listed = [line.split()[0] for line in capsys.readouterr().out.splitlines() if line.startswith(" ")]
    assert listed == list(shipped.read_groups().recommended) and len(listed) == 6


@pytest.mark.parametrize(("name", "summary"), shipped.read_groups().recommended.items())
def test_a_recommended_preset_says_whether_it_survives_the_loss_of_a_cluster(name, summary):
    network = load(name)
    nodes = frozenset(list_ledger_nodes(network))
    shared = [service for service in list_services(network) if service.kind != "access"]
    is_fragile = any(list_critical_clusters(service, nodes) for service in shared)
    assert summary.partition("; ")[2] == (
        "stops with its cluster" if is_fragile else "survives the loss of any cluster"
    )


def test_every_besu_and_fabric_preset_is_in_a_group():
    assert [name for name in shipped.list_other_ledgers() if name.startswith(("besu", "fabric"))] == []


def test_a_ledgers_name_suggests_its_recommended_preset():
    with pytest.raises(BevelError) as caught:
        load("fabric")
    assert caught.value.remedy == "Did you mean fabric-three-clusters?"

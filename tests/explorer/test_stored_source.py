"""The run of `contract deploy` stores a chaincode's folder as the preset's file names it."""

from click.testing import CliRunner

from bevel_tui.cli import cli
from bevel_tui.explorer import contracts
from bevel_tui.network import load
from bevel_tui.network.context_option import has_edits
from bevel_tui.network.save import dump
from bevel_tui.records.events import RunFinished
from tests.operations.deploy.chaincode_sources import GO, write_preset


def test_the_stored_preset_does_not_differ_from_the_file(tmp_path, monkeypatch):
    """The run needs a builder of images; here only the network that it gets counts."""
    deployed = []

    async def deploy(network, *_, **__):
        deployed.append(dump(network))
        yield RunFinished(time=0, outcome="failed", exit_code=1, duration=0, critical_path=0, steps={})

    monkeypatch.setattr(contracts, "deploy", deploy)
    preset = write_preset(tmp_path, GO)
    CliRunner().invoke(cli, ["contract", "deploy", str(tmp_path / "code"), "--preset", preset, "--yes"])
    assert not has_edits(load.load(preset), load.parse(deployed[0]))

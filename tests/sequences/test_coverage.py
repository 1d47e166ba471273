"""A new command, repair or field fails here until the explorer has an operation for it."""

from __future__ import annotations

import re
from pathlib import Path
from typing import get_args

import click
import pytest

from bevel_tui import cli
from bevel_tui.network import schema
from bevel_tui.records.actions import ActionKind
from tests.sequences import changes, commands, table
from tests.sequences.cells import check_execution, list_checks, list_executed_cells
from tests.sequences.decisions import DELETES_DATA, NOT_APPLICABLE
from tests.sequences.operations import OPERATIONS

#: commands that change no cluster, and write no files that others deploy
READING = {
    *("bundle", "certificates", "check", "completion", "connect", "contract query", "diagnose", "dns", "doctor"),
    *("handoff show", "help", "history", "images", "import", "ledger", "logs", "mcp", "paths", "plan", "presets"),
    *("report", "schema", "status", "version"),
}
#: commands with clusters of their own, and screens whose changes are other commands or `REPAIRS`
SCREENS = {"demo", "sandbox", "setup", "dashboard"}
#: commands that need separate operators, whereas a sequence has one. tests/consortium runs them
OF_CONSORTIA = {"handoff key"}

#: fields without an edit, with the reason
UNEDITED = {
    r"apiVersion|kind|platform\.type|organization\.(quorum|indy|corda|substrate)": "other values mean another format or ledger",
    r"name|clusters|organizations|organization\.cluster": "operations add, drop and rename these",
    r"organization\.(state|release_names|release_ports)": "`adopt` writes them",
    r"platform\.(genesis|external_organizations)": "they need a partner's file, which operations write",
    r"chaincode\.versioned_server": "`deploy` sets it",
    r"consortium|organization\.signing_key": "they need separate operators, which tests/consortium has",
    r"charts|vault": "they need a server that the sandbox lacks",
    r"chaincode\.(source|registry|repository|lang|main_directory|indexes)": "they need a builder of images",
}
#: by platform, the fields that the other one has alone
FOREIGN = {"besu": r"organization\.fabric", "fabric": r"organization\.besu|exposure\.rpc(_token)?"}
#: the parts of a preset in which each field needs an edit; of other parts, one field is enough
PARTS = {
    "besu": {"platform.": "Besu", "organization.besu.": "BesuRoles"},
    "fabric": {
        "platform.": "Fabric",
        "organization.fabric.": "FabricRoles",
        "channel.": "Channel",
        "channel.batch.": "Batch",
        "chaincode.": "Chaincode",
    },
}


def list_commands() -> set[str]:
    context, names = click.Context(cli.cli), set()
    for name in cli.cli.list_commands(context):
        command = cli.cli.get_command(context, name)
        is_mixed = isinstance(command, click.Group) and name not in READING | SCREENS
        names |= {f"{name} {word}" for word in command.commands} if is_mixed else {name}
    return names


def test_each_changing_command_has_an_operation():
    sources = "".join(
        Path(__file__).with_name(name).read_text() for name in ("commands.py", "operations.py", "situations.py")
    )
    typed = sources + "".join(f"\nbevel-tui {line}" for line in commands.COMMAND_LINES.values())
    changing = list_commands() - READING - SCREENS - OF_CONSORTIA
    assert {"deploy", "handoff import"} <= changing
    assert [name for name in changing if f"bevel-tui {name} " not in typed] == []


def test_each_repair_of_the_dashboard_is_in_the_table():
    assert set(get_args(ActionKind)) - set(table.COMMANDS) == {"rerun-checks"}
    assert OPERATIONS.keys() >= set(table.COMMANDS)


@pytest.mark.parametrize("platform", PARTS)
def test_each_field_has_an_edit(platform):
    document = schema.schema()
    parts = {"organization.": "Organization", "exposure.": "Exposure", **PARTS[platform]}
    fields = [prefix + key for prefix, name in parts.items() for key in document["$defs"][name]["properties"]]
    edited = [f"{path}." for path in changes.CHANGES[platform]]
    exempt = "|".join([*UNEDITED, FOREIGN[platform]])
    wanted = [field for field in (*document["properties"], *fields) if not re.fullmatch(exempt, field)]
    assert [field for field in wanted if not any(path.startswith(f"{field}.") for path in edited)] == []


@pytest.mark.parametrize("platform", PARTS)
def test_every_decision_is_executed(platform):
    checks = [parameter.values for parameter in list_checks(platform)]
    executed = {cell.expected for check, cell in checks if check is check_execution}
    assert {cell.expected for _, cell in checks} - executed <= {NOT_APPLICABLE}


def test_the_default_run_executes_a_cell_that_deletes_data():
    assert any(cell.is_executed_by_default and DELETES_DATA in cell.expected for cell in list_executed_cells("besu"))

"""The backup command that a deployment suggests works as it is printed."""

import contextlib
import shlex

from bevel_tui import api
from bevel_tui.views.deployment.next_steps import suggest_for_open_items
from tests.cli.virtual_commands import run_command
from tests.deployed import with_deployed_copy


@with_deployed_copy("besu-two-clusters")
async def test_the_suggested_command_creates_a_key_that_opens_the_backup(deployed, tmp_path):
    command = suggest_for_open_items(deployed.network, None)["back-up"].command
    with contextlib.chdir(tmp_path):
        await run_command(f"{command} --kubeconfig {shlex.quote(deployed.options.kubeconfig)} --yes")
    key = (tmp_path / "backup-key.txt").read_bytes()
    opened = {api.unseal_backup(file.read_bytes(), [key]).organization for file in tmp_path.glob("*.age")}
    assert opened == {"supplychain", "carrier"}

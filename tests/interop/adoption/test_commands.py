"""`bevel-tui adopt` and `import --existing`, as people type them."""

from __future__ import annotations

import asyncio
from pathlib import Path

import pytest
from textual.widgets import Button, OptionList, Static

from bevel_tui.network.load import load
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.start import StartScreen
from tests.cli.conftest import Run, bevel  # noqa: F401 - a fixture
from tests.interop.adoption import besu
from tests.interop.adoption.manual_installation import start_helm_user
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(200)

#: as in Bevel's samples for a network that gets another organization
NETWORK_YAML = """
network:
  type: besu
  name: Trade
  organizations:
    - {name: supplychain, org_status: existing, k8s: {context: east}}
    - {name: store, org_status: new, k8s: {context: east}}
"""


@in_virtual_time
async def test_both_write_the_preset_of_what_runs(tmp_path: Path, bevel: Run) -> None:  # noqa: F811
    async with start_helm_user(tmp_path, "east") as user:
        await user.gateway("east", "ambassador")
        await besu.install_genesis(user)
        await user.helm_install("east", "validator-1", "besu-node", "supplychain-bes", besu.NODE)
        await user.ready("east", "supplychain-bes")

        async def type_in(*words: str) -> tuple[int, str]:
            done = await asyncio.to_thread(bevel, *words, "--kubeconfig", user.kubeconfig)
            assert "Traceback" not in done.stderr
            return done.returncode, done.stderr

        preset = tmp_path / "mine.yaml"
        code, said = await type_in("adopt", "--context", "east", "-o", str(preset))
        assert code == 0, said
        assert "supplychain in cluster east: 1 validator\n" in said
        assert load(str(preset)).organizations[0].state == "existing"
        assert "password" not in preset.read_text()
        assert (await type_in("plan", "--preset", str(preset), "--exit-code"))[0] == 0
        code, said = await type_in("adopt", "--context", "east", "-o", str(preset))
        assert (code, "exists" in said) == (2, True)

        (tmp_path / "network.yaml").write_text(NETWORK_YAML)
        other = tmp_path / "imported.yaml"
        code, said = await type_in("import", str(tmp_path / "network.yaml"), "--existing", "-o", str(other))
        assert code == 0, said
        assert "Not found in the clusters: store." in said
        assert load(str(other)).name == "trade"
        assert load(str(other)).organizations == load(str(preset)).organizations

        running = "    - {name: supplychain, org_status: existing, k8s: {context: east}}\n"
        (tmp_path / "network.yaml").write_text(NETWORK_YAML.replace(running, ""))
        code, said = await type_in("import", str(tmp_path / "network.yaml"), "--existing", "-o", str(other), "--force")
        assert (code, "Not found in the clusters: store." in said) == (0, True), said

        (tmp_path / "network.yaml").write_text(NETWORK_YAML.replace("type: besu", "type: indy"))
        code, said = await type_in("import", str(tmp_path / "network.yaml"), "--existing", "-o", str(other), "--force")
        assert (code, "found: Hyperledger Besu: east/supplychain-bes" in said) == (2, True), said


@in_virtual_time
async def test_the_wizard_opens_one_of_several_networks(tmp_path: Path) -> None:
    async with start_helm_user(tmp_path, "east") as user:
        await user.gateway("east", "ambassador")
        await besu.install_genesis(user)
        await user.helm_install("east", "validator-1", "besu-node", "supplychain-bes", besu.NODE)
        await user.helm_install("east", "genesis", "besu-genesis", "other-bes", besu.GENESIS)
        await user.ready("east", "supplychain-bes")
        await user.ready("east", "other-bes")
        setup = Setup(kubeconfig=user.kubeconfig)
        app = BevelApp(StartScreen(setup, clusters=True))
        async with app.run_test(size=(120, 40)) as pilot:
            ways = app.screen.query_one(OptionList)
            await pilot.press("down")  # until a key is pressed, a refresh of the list moves the cursor to the top
            ways.highlighted = ways.get_option_index("import")
            await pilot.press("enter", "r")
            async with asyncio.timeout(60):
                while not (wanted := [b for b in app.screen.query(Button) if "supplychain-bes" in str(b.label)]):
                    await pilot.pause(0.05)
                wanted[0].press()
                while "1 of the 4 validators" not in str([one.render() for one in app.screen.query(Static)]):
                    await pilot.pause(0.05)  # a dialog names the three validators that are missing
                await pilot.press("n")
                while not app.screen.query("#view"):
                    await pilot.pause(0.05)
            await pilot.pause()
            network = setup.draft.evaluate().network
            assert network is not None
            assert (network.name, [o.state for o in network.organizations]) == ("supplychain-besu", ["existing"])

"""Several operators found and change a Besu network with runs that never overlap."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui.interop.export.omitted_settings import resolve_with_record
from bevel_tui.network.ownership import seen_by
from bevel_tui.network.save import to_tree
from bevel_tui.operations.deploy.inspection.read_running_network import read_stored_state
from bevel_tui.records.events import RunFinished
from bevel_tui.records.objects import Pod
from bevel_tui.sandbox.ledgers.common.download_speed import DownloadSpeed
from tests.network.documents import build_network
from tests.platforms.besu.operators_in_turn import make_network, start_operators
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


def list_waits(run: RunFinished) -> list[tuple[tuple[str, ...], str]]:
    return [(wait.organizations, wait.source) for wait in run.waits]


@in_virtual_time
async def test_a_validator_is_voted_in_only_when_it_has_the_ledger(tmp_path):
    network = make_network(bank=(1, 0), shop=(1, 0))
    async with start_operators(tmp_path, 2) as operators:
        await operators.deploy(network, "bank")
        await operators.deploy(network, "shop")
        speed = operators.sandbox.runtime.world.ledger(DownloadSpeed)
        speed.blocks_per_second = 0.0
        assert (await operators.deploy(network, "bank")).outcome == "ok"
        await asyncio.sleep(10)
        assert operators.list_validators() == {"validator-1"}
        speed.blocks_per_second = None
        await operators.wait_for_validators("validator-1", "validator-shop-1")


@in_virtual_time
async def test_an_omitted_version_stays_upgraded_while_the_run_waits_for_a_new_member(tmp_path):
    def build_preset(names, **version):
        document = to_tree(make_network(**{name: {"bank": (1, 0), "shop": (0, 1)}[name] for name in names}))
        return build_network(document | {"platform": {"type": "besu", "block_period": 2, **version}})

    without_version = build_preset(["bank", "shop"])
    async with start_operators(tmp_path, 2) as operators:
        await operators.deploy(build_preset(["bank"], version="23.10.2"), "bank")
        upgrade = await operators.deploy_alone(build_preset(["bank", "shop"], version="26.10.2"), "bank")
        assert upgrade.outcome == "waiting"
        record = await read_stored_state(seen_by(without_version, ["bank"]), operators.kubeconfig)
        assert resolve_with_record(without_version, record).platform.version == "26.10.2"  # as `export` does

        await operators.deploy(without_version, "bank")
        await operators.deploy_alone(without_version, "shop")
        images = [Pod(node.pod).pod_spec.containers[0].image for node in operators.ledger.nodes()]
        assert [image.rpartition(":")[2] for image in images] == ["26.10.2"] * 2


@pytest.mark.parametrize("consensus", ["qbft", pytest.param("clique", marks=pytest.mark.repeated)])
@in_virtual_time
async def test_a_validator_keeps_its_key_until_the_others_have_voted_it_out(tmp_path, consensus):
    smaller = make_network(consensus=consensus, bank=(1, 0), shop=(0, 1))
    consent = {"allow_destructive": ("validator-shop-1",)}
    async with start_operators(tmp_path, 2) as operators:
        await operators.deploy_all(make_network(consensus=consensus, bank=(1, 0), shop=(1, 1)), ("bank", "shop"))
        await operators.wait_for_validators("validator-1", "validator-shop-1")
        assert list_waits(await operators.deploy(smaller, "shop", **consent)) == [(("bank",), "ledger")]
        assert operators.list_validators() == {"validator-1", "validator-shop-1"}
        await operators.deploy(smaller, "bank")
        assert (await operators.deploy(smaller, "shop", **consent)).outcome == "ok"
        assert (operators.list_validators(), len(list(operators.ledger.nodes()))) == ({"validator-1"}, 2)

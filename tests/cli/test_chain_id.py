"""The chain ID that `status` and `plan` assume, also with lost or earlier records."""

from __future__ import annotations

import json

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.network.changes.history import RecordedState, to_data
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import parse, parse_stored
from bevel_tui.network.save import dump, dump_record
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.platforms.common.chain_id import find_chain_id, with_chain_id
from bevel_tui.records.chain_ids import RANDOM_CHAIN_IDS
from bevel_tui.records.labels import HOME
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from tests.cli.virtual_commands import run_command
from tests.faults.first_runs import start_clusters
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.sandbox

TWO_OPERATORS = {
    "apiVersion": "bevel-tui/v1",
    "kind": "Network",
    "name": "pair",
    "platform": {"type": "besu"},
    "gateway": {"type": "haproxy"},
    "exposure": {"rpc": "none"},  # the test transaction is then signed without asking a node for the ID
    "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in ("east", "west")],
    "organizations": [
        {"name": "alpha", "cluster": "east", "besu": {"validators": 1, "members": 1}},
        {"name": "beta", "cluster": "west", "besu": {"validators": 0, "members": 1}},
    ],
}


async def read_genesis_id(kubeconfig, ledger="besu"):
    async with await KubeClient.connect("east", str(kubeconfig)) as client:
        genesis = await client.get(ObjectRef("v1", "ConfigMap", f"{ledger}-genesis", f"alpha-{ledger[:3]}"))
    return genesis and json.loads(genesis["data"]["genesis.json"])["config"]["chainId"]


async def read_recorded_id(preset, kubeconfig, own=()):
    network = await api.read_deployed(api.load(str(preset), own=own), kubeconfig=str(kubeconfig))
    return network.platform.chain_id


@pytest.mark.parametrize(
    ("fields", "recorded_id", "expected_id"),
    [
        ({}, None, None),
        ({"defaults": 2026}, None, None),
        ({"defaults": 2026}, 77, 77),
        ({"defaults": 2026}, 1337, 1337),
        ({"platform": {"type": "besu", "chain_id": 5}}, 77, 77),
        ({"platform": {"type": "besu", "chain_id": 5}}, None, 5),
    ],
)
def test_status_expects_the_recorded_id_and_never_assumes_one(fields, recorded_id, expected_id):
    text = yaml.safe_dump(TWO_OPERATORS | fields)
    network = parse(text)
    founding = recorded_id and to_data(RecordedState.of(with_chain_id(network, recorded_id)))
    facts = build_network_facts(network, text, founding)
    assert find_chain_id(read_shape(facts.document).network) == expected_id


@pytest.mark.parametrize(("preset", "ledger"), [("node", "besu"), ("unhardened", "quorum")])
@in_virtual_time
async def test_lost_records_take_the_id_from_the_genesis(tmp_path, preset, ledger):
    async with start_clusters(tmp_path, preset) as user:
        kubeconfig = user.sandbox.kubeconfig
        assert (await user.deploy()).code == 0
        drawn = await read_genesis_id(kubeconfig, ledger)
        assert drawn in RANDOM_CHAIN_IDS
        async with await KubeClient.connect("east", str(kubeconfig)) as client:
            for record in await client.list("v1", "ConfigMap", HOME):
                await client.delete(KubeObject(record).ref)

        user.edit_preset(platform={"type": ledger, "chain_id": 7})
        refused = await user.deploy()
        assert refused.code == 2 and str(drawn) in refused.output, refused.output

        user.edit_preset(platform={"type": ledger})
        run = await user.deploy()
        assert run.code == 0, run.output
        assert not [event for event in run.events if event.type == "release-applied"]
        assert await read_recorded_id(user.preset, kubeconfig) == drawn


def test_a_record_without_an_id_keeps_bevels():
    recorded = parse_stored(yaml.safe_dump(TWO_OPERATORS), source="a record of 0.12.0")
    resolved = resolve_defaults(parse(yaml.safe_dump(TWO_OPERATORS)), recorded)
    assert find_chain_id(resolved) == 1337
    assert dump_record(resolved) == dump_record(recorded)
    assert find_chain_id(parse(dump(resolved))) == 1337


@in_virtual_time
async def test_an_offline_plan_is_repeatable_and_says_that_the_id_is_random():
    first, second = [await run_command("bevel-tui plan besu-one-cluster -o json") for _ in range(2)]
    assert first == second
    assert [note for note in json.loads(first)["notes"] if "platform.chain_id" in note]

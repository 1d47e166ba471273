"""A consortium changes and restores its keys, works without its exchange, and starts to use one."""

import re
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import NETWORK, SIGNING_KEY_SECRET
from bevel_tui.records.steps import ObjectRef
from tests.consortium.operators import MEMBERS, describe_besu, describe_fabric, start_consortium
from tests.faults.besu_scenarios import delete_namespaces
from tests.faults.first_runs import start_clusters
from tests.marks import repeated
from tests.past import with_past
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(1200)

PAIR = MEMBERS[:2]


def add_node(consortium):
    consortium.edit()["organizations"][0]["besu"]["members"] += 1


async def carry_bundles_until_done(consortium):
    """Deploy in turns, and carry one bundle for all the receivers that a run names."""
    names = [one["name"] for one in consortium.agreed["organizations"]]
    for _ in range(3):
        outcomes = set()
        for name in names:
            finished = await consortium.deploy(name)
            outcomes.add(finished.outcome)
            if finished.unsent:
                bundle = await api.hand_over(consortium.load(name), finished.unsent, consortium.build_options())
                for receiver in finished.unsent:
                    await api.take_over(consortium.load(receiver), bundle, consortium.build_options())
        if outcomes == {"ok"}:
            return
    pytest.fail(f"The last round has ended with {outcomes}.")


@in_virtual_time
async def test_keys_are_rotated_restored_and_replaced(tmp_path):
    async with start_consortium(tmp_path, describe_besu(PAIR)) as consortium:
        await consortium.take_turns()
        await consortium.create_key("maker", "rotate")
        add_node(consortium)
        await consortium.take_turns()
        assert consortium.list_notices("bundle-rejected") == []

        kubeconfig = str(consortium.sandbox.kubeconfig)
        (backup,) = await api.take_backup(consortium.load("carrier"), kubeconfig=kubeconfig)
        async with await KubeClient.connect("own-west", kubeconfig) as client:
            assert await client.delete(ObjectRef("v1", "Secret", SIGNING_KEY_SECRET, "carrier-bes"))
        assert (await consortium.deploy("carrier")).code == Code.SIGNING_KEY
        await api.restore_backup(backup, "own-west", kubeconfig=kubeconfig)
        assert await consortium.take_turns(["carrier"]) == {"carrier": 1}

        agreed = dict(consortium.keys)
        await consortium.create_key("maker", "replace")
        await consortium.deploy("maker")
        consortium.keys, replaced = agreed, consortium.keys
        await consortium.deploy("carrier")
        assert len(consortium.list_notices("bundle-rejected")) == 1
        consortium.keys = replaced
        await consortium.take_turns(PAIR[::-1])
        assert consortium.list_notices("bundle-rejected") == []
        stored = await api.read_deployed(consortium.load("carrier"), kubeconfig=kubeconfig)
        assert {one.name: one.signing_key for one in stored.organizations} == replaced

        async with await KubeClient.connect("own-west", kubeconfig) as client:
            await delete_namespaces(client, "carrier-bes", "bevel-tui")
        await consortium.create_key("carrier")
        assert (await consortium.deploy("carrier")).code == Code.SIGNING_KEY  # the ledger knows its earlier self


@in_virtual_time
async def test_a_key_is_only_replaced_after_a_confirmation(tmp_path):
    async with start_consortium(tmp_path, describe_besu(PAIR)) as consortium:
        agreed = consortium.keys["maker"]
        assert (await consortium.run("maker", "handoff key --preset PRESET --replace")).code == 2
        assert agreed in (await consortium.run("maker", "handoff key --preset PRESET")).output
        replaced = await consortium.run("maker", "handoff key --preset PRESET --replace --yes")
        assert (replaced.code, agreed in replaced.output) == (0, False)


@in_virtual_time
async def test_a_repeated_key_command_prints_the_same_consortium_id(tmp_path):
    async with start_clusters(tmp_path, "two-clusters") as user:

        async def read_ids(organization):
            result = await user.run(f"handoff key --as {organization}")
            assert result.code == 0, str(result)
            keys[organization] = re.search(r"signing_key: (.*)", result.output)[1]
            return re.findall(r"id: (\S+)", result.output)

        keys = {}
        (first,) = await read_ids("alpha")
        assert (await read_ids("alpha"), await read_ids("beta")) == ([first], [])

        draft = user.preset.read_text()
        organizations = [one | {"signing_key": keys[one["name"]]} for one in yaml.safe_load(draft)["organizations"]]
        user.edit_preset(consortium={"id": first}, organizations=organizations)
        assert await read_ids("beta") == [first]

        chosen = "0b9f3c52-7d41-4e8a-9c16-5a2e7f80d3b4"
        user.edit_preset(consortium={"id": chosen, "exchange": {"folder": str(tmp_path)}})
        assert await read_ids("alpha") == [chosen]
        deployment = await user.deploy("--as alpha --yes")
        assert deployment.code in (0, 8), deployment.output
        user.preset.write_text(draft)
        assert await read_ids("alpha") == [chosen]


@with_past("besu")
async def test_an_exchange_that_is_down_delays_an_edit_and_loses_nothing(past):
    consortium = past.consortium
    repository = Path(consortium.exchange["git"])
    away = repository.rename(consortium.folder / "away.git")
    pods = consortium.list_pods()
    add_node(consortium)
    assert ((await consortium.deploy("maker")).code, consortium.list_pods()) == (Code.EXCHANGE_UNAVAILABLE, pods)

    away.rename(repository)
    assert (await consortium.deploy("maker")).outcome == "ok"
    assert len(consortium.list_pods() - pods) == 1


@pytest.mark.parametrize(("describe", "is_signed"), [(describe_besu, False), repeated(describe_fabric, True)])
@in_virtual_time
async def test_a_running_network_starts_to_use_an_exchange_without_a_restart(tmp_path, describe, is_signed):
    async with start_consortium(tmp_path, describe(PAIR), is_signed=is_signed) as consortium:
        exchange, consortium.exchange = consortium.exchange, None
        await carry_bundles_until_done(consortium)
        pods = consortium.list_pods()

        if not is_signed:
            consortium.keys = {}
            for name in PAIR:
                await consortium.create_key(name)
        consortium.exchange = exchange
        for name in PAIR:
            assert (await consortium.deploy(name)).outcome == "ok"
            assert (consortium.list_applied(), consortium.locate_bundle(name).exists()) == ([], True)
        assert consortium.list_pods() == pods
        stored = await api.read_deployed(consortium.load("maker"), kubeconfig=str(consortium.sandbox.kubeconfig))
        assert stored.has_exchange


@pytest.mark.parametrize(("is_used", "owner"), [(False, "renamed"), (True, "trade")])
@in_virtual_time
async def test_only_an_unused_key_follows_the_networks_new_name(is_used, owner, tmp_path):
    async with start_consortium(tmp_path, describe_besu(PAIR)) as consortium:
        keys = dict(consortium.keys)
        if is_used:
            await consortium.deploy("maker")
        consortium.edit()["name"] = "renamed"
        await consortium.create_key("maker")
        views = [site.view for site in consortium.sandbox.runtime.world.sites.values()]
        (secret,) = filter(None, (view.get("Secret", "maker-bes", SIGNING_KEY_SECRET) for view in views))
        assert (secret["metadata"]["labels"][NETWORK], consortium.keys) == (owner, keys)

"""Whatever the order of the runs, their interruptions and the damage in the exchange, the network ends up the same."""

import asyncio
import random
import shutil
import tempfile
from pathlib import Path

import pytest
import yaml

from bevel_tui.records.errors import ExitCode
from tests.consortium.operators import MEMBERS, add_member, describe_fabric, start_consortium
from tests.past import SPARE_CLUSTER, mark_past, with_past
from tests.sequences.shell import KILLED
from tests.virtual_clock import in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(1800)]

DEPLOY = "deploy PRESET --yes --no-wait"
#: long enough for the lock of a killed run to expire
PAUSE_SECONDS = 120


def list_operators(consortium):
    return [one["name"] for one in consortium.agreed["organizations"]]


class Vandal:
    """Somebody who can write to the exchange, and who keeps a copy of everything that it ever had."""

    def __init__(self, consortium, dice):
        self.dice = dice
        self.paths = [consortium.locate_bundle(name) for name in list_operators(consortium)]
        self.folder = Path(consortium.exchange["folder"])
        self.seen = []

    def strike(self):
        self.seen += [path.read_bytes() for path in self.paths if path.exists()]
        path = self.dice.choice(self.paths)
        earlier = self.dice.choice(self.seen or [b""])
        match self.dice.choice(["delete", "empty", "truncate", "replay", "alter", "unsign", "noise"]):
            case "delete":
                path.unlink(missing_ok=True)
            case "empty":
                shutil.rmtree(self.folder)
                self.folder.mkdir()
            case "truncate":
                path.write_bytes(earlier[: len(earlier) // 2])
            case "replay":
                path.write_bytes(earlier)
            case "alter":
                path.write_bytes(earlier.replace(b"orders", b"others"))
            case "unsign":
                path.write_bytes(earlier.partition(b"\nsignatures:")[0])
            case "noise":
                path.write_bytes(self.dice.randbytes(200))


async def deploy_at_random(consortium, seed, *, count, rounds):
    """Make `count` runs that may be stopped and vandalized, and then up to `rounds` rounds that complete the change."""
    dice = random.Random(seed)
    vandal = Vandal(consortium, dice)
    names = list_operators(consortium)
    for _ in range(count):
        signal = dice.choice([None, "INT", "KILL"])
        prefix = f"timeout -s {signal} {dice.uniform(1, 20):.1f}" if signal else ""
        result = await consortium.run(dice.choice(names), DEPLOY, prefix=prefix)
        assert result.code in (ExitCode.OK, ExitCode.WAITING, ExitCode.INTERRUPTED, KILLED), str(result)
        await asyncio.sleep(PAUSE_SECONDS)
        vandal.strike()

    await deploy_until_done(consortium, dice, rounds)
    bundles = [yaml.safe_load(path.read_text()) for path in vandal.paths]
    assert [list(bundle["signatures"]) for bundle in bundles] == [[name] for name in names]


async def deploy_until_done(consortium, dice, rounds):
    """Deploy in rounds, like scheduled pipelines, until all runs of one round succeed."""
    names = list_operators(consortium)
    for _ in range(rounds):
        results = [await consortium.run(name, DEPLOY) for name in dice.sample(names, len(names))]
        for result in results:
            assert result.code in (ExitCode.OK, ExitCode.WAITING), str(result)
        if not any(result.code for result in results):
            return
    pytest.fail("\n".join(map(str, results)))


@in_virtual_time
async def found_network(seed):
    with tempfile.TemporaryDirectory() as folder:
        async with start_consortium(Path(folder), describe_fabric()) as consortium:
            await deploy_at_random(consortium, seed, count=5, rounds=5)
            (orders,) = consortium.channels.values()
            assert (len(orders.orderers), len(orders.peers), orders.committed["assets"].sequence) == (3, 3, 1)


@with_past("fabric")
async def upgrade_chaincode(past, seed):
    platform = past.consortium.edit()["platform"]
    platform["channels"][0]["batch"]["timeout"] = "1s"
    platform["chaincodes"][0] |= {"version": "3", "external": {"image": "example.test/assets:3"}}
    await deploy_at_random(past.consortium, seed, count=3, rounds=5)

    orders = past.consortium.channels["orders"]
    assert (len(orders.consenters), orders.batch["timeout"]) == (len(MEMBERS), "1s")
    assert (orders.committed["assets"].version, orders.committed["assets"].sequence) == ("3", 3)


@with_past("fabric")
async def add_channel(past, seed):
    past.consortium.edit()["platform"]["channels"].append({"name": "finance", "participants": ["maker", "bank"]})
    await deploy_at_random(past.consortium, seed, count=3, rounds=5)

    finance = past.consortium.channels["finance"]
    assert (len(finance.orderers), len(finance.peers)) == (3, 2)


@with_past("fabric")
async def admit_organization(past, seed):
    consortium = past.consortium
    orders = consortium.channels["orders"]
    earlier_peers = set(orders.peers)
    add_member(consortium.edit(), "broker", SPARE_CLUSTER, {"peers": 1, "orderers": 1})
    consortium.agreed["platform"]["channels"][0]["participants"].append("broker")
    await consortium.create_key("broker")
    await deploy_at_random(consortium, seed, count=2, rounds=12)  # each of three updates needs the previous one

    assert (len(orders.consenters), len(orders.peers - earlier_peers)) == (4, 1)


@pytest.mark.parametrize(
    ("change", "seed"),
    [
        pytest.param(upgrade_chaincode, 0, marks=mark_past("fabric")),
        pytest.param(add_channel, 2, marks=[mark_past("fabric"), pytest.mark.repeated]),
        pytest.param(admit_organization, 3, marks=[mark_past("fabric"), pytest.mark.repeated]),
        pytest.param(found_network, 0, marks=pytest.mark.repeated),
    ],
)
def test_random_runs_reach_the_same_network(change, seed):
    change(seed=seed)

"""Whatever the order of the runs, their interruptions and the damage in the exchange, the network ends up the same."""

import asyncio
import random
import shutil
from pathlib import Path

import pytest
import yaml

from bevel_tui.records.errors import ExitCode
from tests.consortium.operators import MEMBERS, describe_fabric, start_consortium
from tests.marks import repeat_except
from tests.sequences.shell import KILLED
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(1800)

DEPLOY = "deploy PRESET --yes --no-wait"
#: long enough for the lock of a killed run to expire
PAUSE_SECONDS = 120


class Vandal:
    """Somebody who can write to the exchange, and who keeps a copy of everything that it ever had."""

    def __init__(self, consortium, dice):
        self.dice = dice
        self.paths = [consortium.locate_bundle(name) for name in MEMBERS]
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


async def deploy_at_random(consortium, vandal, dice, count):
    for _ in range(count):
        signal = dice.choice([None, "INT", "KILL"])
        prefix = f"timeout -s {signal} {dice.uniform(1, 20):.1f}" if signal else ""
        result = await consortium.run(dice.choice(MEMBERS), DEPLOY, prefix=prefix)
        assert result.code in (ExitCode.OK, ExitCode.WAITING, ExitCode.INTERRUPTED, KILLED), str(result)
        await asyncio.sleep(PAUSE_SECONDS)
        vandal.strike()


async def deploy_until_done(consortium, dice):
    """Deploy in rounds, like scheduled pipelines, until all runs of one round succeed."""
    for _ in range(5):
        results = [await consortium.run(name, DEPLOY) for name in dice.sample(MEMBERS, len(MEMBERS))]
        for result in results:
            assert result.code in (ExitCode.OK, ExitCode.WAITING), str(result)
        if not any(result.code for result in results):
            return
    pytest.fail("\n".join(map(str, results)))


@pytest.mark.parametrize("seed", repeat_except(range(8), 0))
@in_virtual_time
async def test_random_runs_reach_the_same_network(tmp_path, seed):
    dice = random.Random(seed)
    async with start_consortium(tmp_path, describe_fabric()) as consortium:
        vandal = Vandal(consortium, dice)
        await deploy_at_random(consortium, vandal, dice, 5)
        await deploy_until_done(consortium, dice)

        platform = consortium.edit()["platform"]
        platform["channels"][0]["batch"]["timeout"] = "1s"
        platform["chaincodes"][0] |= {"version": "2", "external": {"image": "example.test/assets:2"}}
        await deploy_at_random(consortium, vandal, dice, 3)
        await deploy_until_done(consortium, dice)

        (orders,) = consortium.channels.values()
        assert (len(orders.orderers), len(orders.peers), orders.batch["timeout"]) == (3, 3, "1s")
        assert (orders.committed["assets"].version, orders.committed["assets"].sequence) == ("2", 2)
        bundles = [yaml.safe_load(path.read_text()) for path in vandal.paths]
        assert [list(bundle["signatures"]) for bundle in bundles] == [[name] for name in MEMBERS]

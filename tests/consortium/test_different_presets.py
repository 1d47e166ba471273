"""Operators whose presets differ: in their own settings, by being earlier or later, or by competing edits."""

import copy
import re

import pytest

from bevel_tui import api
from bevel_tui.records.errors import Code
from tests.consortium.operators import MEMBERS, describe_besu, describe_fabric, start_consortium
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(1200)


def list_waits(finished):
    return {(wait.organizations, wait.source) for wait in finished.waits}


def set_timeout(document, timeout):
    edited = copy.deepcopy(document)
    edited["platform"]["channels"][0]["batch"]["timeout"] = timeout
    return edited


@pytest.mark.repeated
@in_virtual_time
async def test_an_operator_is_left_behind_and_catches_up_after_skipping_a_preset(tmp_path):
    first = describe_fabric()
    first["organizations"][2]["fabric"]["orderers"] = 0  # a new channel waits for all that have orderers
    async with start_consortium(tmp_path, first) as consortium:
        await consortium.take_turns()
        platform = consortium.edit()["platform"]
        platform["chaincodes"][0]["channel"] = "orders"
        platform["channels"].append({"name": "finance", "participants": ["maker", "carrier"]})
        assert list(map(str, (await consortium.deploy("maker")).waits)) == ["carrier (deployment of the new preset)"]
        await consortium.take_turns(MEMBERS[:2])
        assert consortium.list_notices("terms-earlier") == ["Not yet on this preset: bank."]
        consortium.edit()["platform"]["channels"][1]["participants"].append("bank")
        consortium.agreed = set_timeout(consortium.agreed, "1s")
        for name in MEMBERS[:2] * 2:
            assert (await consortium.deploy(name)).exit_code in (0, 8)

        first["organizations"][2]["fabric"]["users"] = [{"name": "audit"}]
        finished = await consortium.deploy("bank", first)
        assert (finished.exit_code, list_waits(finished)) == (8, {(("carrier", "maker"), "preset")})
        assert len(consortium.list_notices("terms-outdated")) == 1
        secrets = consortium.sandbox.runtime.world.sites["own-north"].view.all("Secret")
        assert "audit-msp" in {secret["metadata"]["name"] for secret in secrets}

        consortium.agreed["organizations"][2]["fabric"]["users"] = [{"name": "audit"}]
        await consortium.take_turns(MEMBERS[::-1])
        finance = consortium.channels["finance"]
        assert (len(finance.orderers), len(finance.peers)) == (2, 3)
        assert consortium.channels["orders"].batch["timeout"] == "1s"


@in_virtual_time
async def test_two_edits_are_a_disagreement_until_one_is_chosen(tmp_path):
    async with start_consortium(tmp_path, describe_besu(MEMBERS[:2])) as consortium:
        await consortium.take_turns()
        first = consortium.agreed
        makers, carriers = copy.deepcopy(first), copy.deepcopy(first)
        makers["organizations"][0]["besu"]["members"] = 1
        carriers["organizations"][1]["besu"]["members"] = 1
        await consortium.deploy("maker", makers)

        pods = consortium.list_pods()
        refusal = await consortium.deploy("carrier", carriers)
        assert refusal.code == Code.TERMS_DIFFER
        assert tuple(refusal.error.splitlines()[1:]) == (
            "organizations.carrier.besu.members: the default in yours, but 0 for maker",
            "organizations.maker.besu.members: 0 in yours, but the default for maker",
        )
        assert list_waits(await consortium.deploy("carrier", first)) == {(("maker",), "preset")}
        assert consortium.list_pods() == pods

        preview = await api.preview(consortium.load("carrier", first), consortium.build_options())
        assert any(note.startswith("Your preset is older than the one that maker deployed.") for note in preview.notes)

        (consent,) = re.findall(r"--allow-destructive (\S+)", refusal.remedy)
        consortium.agreed = makers
        assert max((await consortium.take_turns(MEMBERS[1::-1])).values()) <= 2
        makers["organizations"][0]["besu"]["members"] = 2
        await consortium.deploy("maker", makers)
        assert (await consortium.deploy("carrier", carriers, allow_destructive=(consent,))).code == Code.TERMS_DIFFER


@pytest.mark.repeated
@pytest.mark.parametrize("describe", [describe_besu, describe_fabric])
@in_virtual_time
async def test_the_preset_changes_before_the_first_deployment_is_complete(tmp_path, describe):
    async with start_consortium(tmp_path, describe(MEMBERS[:2]), clusters=["east", "west", "north"]) as consortium:
        assert (await consortium.deploy("carrier")).outcome == "waiting"
        consortium.agreed = describe()
        await consortium.create_key("bank")
        assert (await consortium.deploy("maker")).code == Code.TERMS_DIFFER  # it cannot know which one is newer
        assert max((await consortium.take_turns(["carrier", "maker", "bank"])).values()) <= 3

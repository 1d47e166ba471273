"""Operators whose presets differ: by being earlier or later, or by competing edits."""

import copy
import re

from bevel_tui import api
from bevel_tui.records.errors import Code
from tests.past import with_past


def list_waits(finished):
    return {(wait.organizations, wait.source) for wait in finished.waits}


def add_members(document, position, count):
    """Return a copy of a preset in which one organization has `count` member nodes."""
    edited = copy.deepcopy(document)
    edited["organizations"][position]["besu"]["members"] = count
    return edited


@with_past("besu")
async def test_two_edits_are_a_disagreement_until_one_is_chosen(past):
    consortium = past.consortium
    first = consortium.agreed
    makers, carriers = add_members(first, 0, 1), add_members(first, 1, 1)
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

    assert (await consortium.deploy("carrier", makers)).outcome == "ok"

    (consent,) = re.findall(r"--allow-destructive (\S+)", refusal.remedy)
    await consortium.deploy("maker", add_members(first, 0, 2))
    assert (await consortium.deploy("carrier", carriers, allow_destructive=(consent,))).code == Code.TERMS_DIFFER

"""Passwords are generated once, stay with the data, and are told to nobody."""

import base64
from dataclasses import replace

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.records.steps import ObjectRef, Password, PasswordsStep

pytestmark = pytest.mark.looptime(start=0)

STEP = "west/beta/secret/passwords"
SECRET = ("v1", "Secret", "beta", "passwords")
KEY_STORE = ObjectRef("v1", "Secret", "key-store", "beta")


def plan_passwords(world, *passwords):
    step = PasswordsStep(
        id=STEP, cluster="west", namespace="beta", needs=("west/beta",), name="passwords", passwords=passwords
    )
    steps = [s for s in world.plan.steps if s.id != STEP]
    steps = [replace(s, needs=(*{*s.needs, STEP},)) if s.id == "west/beta/member" else s for s in steps]
    place = next(index for index, s in enumerate(steps) if s.id == "west/beta") + 1
    world.plan = type(world.plan)((*steps[:place], step, *steps[place:]))


def read_passwords(world):
    return {
        key: base64.b64decode(value).decode() for key, value in world.clusters["west"].objects[SECRET]["data"].items()
    }


async def test_passwords_are_random_and_in_no_event(world):
    plan_passwords(world, Password("a"), Password("b"))
    events = await world.run()
    passwords = read_passwords(world)
    assert len(set(passwords.values())) == 2
    assert all(len(value) > 30 and value.isalnum() for value in passwords.values())
    assert not any(value in event.model_dump_json() for event in events for value in passwords.values())


async def test_a_later_password_leaves_the_others_unchanged(world):
    plan_passwords(world, Password("a"))
    await world.run()
    first = read_passwords(world)
    plan_passwords(world, Password("a"), Password("b"))
    await world.run()
    assert read_passwords(world).keys() == {"a", "b"} and read_passwords(world)["a"] == first["a"]


async def test_only_a_purge_deletes_passwords(world):
    plan_passwords(world, Password("a"))
    await world.run()
    first = read_passwords(world)
    await world.run("destroy")
    await world.run()
    assert read_passwords(world) == first
    await world.run("destroy", purge_data=True)
    assert SECRET not in world.clusters["west"].objects


@pytest.mark.parametrize("has_key_store", [True, False])
async def test_an_existing_key_store_keeps_its_password(world, has_key_store):
    await world.run()
    if has_key_store:
        await world.clusters["west"].create(
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key-store", "namespace": "beta"}}
        )
    plan_passwords(world, Password("store", former="sample", former_if=KEY_STORE))
    await world.run()
    assert (read_passwords(world)["store"] == "sample") == has_key_store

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


def plan_passwords(harness, *passwords):
    step = PasswordsStep(
        id=STEP, cluster="west", namespace="beta", needs=("west/beta",), name="passwords", passwords=passwords
    )
    steps = [s for s in harness.plan.steps if s.id != STEP]
    steps = [replace(s, needs=(*{*s.needs, STEP},)) if s.id == "west/beta/member" else s for s in steps]
    place = next(index for index, s in enumerate(steps) if s.id == "west/beta") + 1
    harness.plan = type(harness.plan)((*steps[:place], step, *steps[place:]))


def read_passwords(harness):
    return {
        key: base64.b64decode(value).decode() for key, value in harness.clusters["west"].objects[SECRET]["data"].items()
    }


async def test_passwords_are_random_and_in_no_event(harness):
    plan_passwords(harness, Password("a"), Password("b"))
    events = await harness.run()
    passwords = read_passwords(harness)
    assert len(set(passwords.values())) == 2
    assert all(len(value) > 30 and value.isalnum() for value in passwords.values())
    assert not any(value in event.model_dump_json() for event in events for value in passwords.values())


async def test_a_later_password_leaves_the_others_unchanged(harness):
    plan_passwords(harness, Password("a"))
    await harness.run()
    first = read_passwords(harness)
    plan_passwords(harness, Password("a"), Password("b"))
    await harness.run()
    assert read_passwords(harness).keys() == {"a", "b"} and read_passwords(harness)["a"] == first["a"]


async def test_only_a_purge_deletes_passwords(harness):
    plan_passwords(harness, Password("a"))
    await harness.run()
    first = read_passwords(harness)
    await harness.run("destroy")
    await harness.run()
    assert read_passwords(harness) == first
    await harness.run("destroy", purge_data=True)
    assert SECRET not in harness.clusters["west"].objects


@pytest.mark.parametrize("has_key_store", [True, False])
async def test_an_existing_key_store_keeps_its_password(harness, has_key_store):
    await harness.run()
    if has_key_store:
        await harness.clusters["west"].create(
            {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "key-store", "namespace": "beta"}}
        )
    plan_passwords(harness, Password("store", former="sample", former_if=KEY_STORE))
    await harness.run()
    assert (read_passwords(harness)["store"] == "sample") == has_key_store

"""Who a channel refuses after users have changed. The verdict comes from the ledger's lists, checked as Fabric does."""

from __future__ import annotations

import base64
import copy

import pytest
from cryptography import x509

from bevel_tui.sandbox.ledger_certificates import issue_certificate, make_subject
from bevel_tui.sandbox.ledgers.fabric.ca_database import CA_SECRET, find_database
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from tests.sequences.operator import PRESET, Operator
from tests.sequences.scenario_steps import assert_refused, assert_succeeds, scenario_starting_from

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

DEPLOY, DIFF = f"bevel-tui deploy {PRESET} --yes", f"bevel-tui plan {PRESET} --diff --exit-code"
ALICE, BOB, CAROL = {"name": "alice", "attributes": {"role": "approver"}}, {"name": "bob"}, {"name": "carol"}


def write_users(operator: Operator, *users, channels=("one",)) -> None:
    preset = copy.deepcopy(operator.preset)
    preset["platform"] = {"type": "fabric", "channels": [{"name": name} for name in channels]}
    preset["organizations"][0]["fabric"] = {"orderers": 1, "peers": 0}
    preset["organizations"][1]["fabric"] = {"msp_id": "Org1MSP", "users": list(users)}
    operator.write_preset(preset, "other users")


def read_secret(operator: Operator, name: str, key: str = "signcerts") -> bytes:
    (secret,) = (one for one in operator.objects("east", "Secret", "beta-net") if one["metadata"]["name"] == name)
    return base64.b64decode(secret["data"][key])


def list_refusing(operator: Operator, pem: bytes) -> set[str]:
    ca = x509.load_pem_x509_certificate(read_secret(operator, CA_SECRET, "tls.crt"))
    serial = x509.load_pem_x509_certificate(pem).serial_number
    return {
        name
        for name, channel in operator.world.ledger(Ledgers).channels.items()
        for text in channel.revocations.get("Org1MSP", ())
        if (crl := x509.load_pem_x509_crl(base64.b64decode(text))).is_signature_valid(ca.public_key())
        and crl.get_revoked_certificate_by_serial_number(serial) is not None
    }


async def deploy_three_users(operator: Operator) -> None:
    write_users(operator, ALICE, BOB, CAROL)
    await assert_succeeds(operator)


@scenario_starting_from(deploy_three_users, "fabric", 1)
async def test_revocations_outlast_an_older_backup_and_reach_new_channels(operator: Operator) -> None:
    first = [read_secret(operator, f"{name}-msp") for name in ("alice", "bob", "carol")]
    password = read_secret(operator, "fabric-passwords", "user.bob").decode()
    await operator.back_up()
    restore = f"bevel-tui restore {operator.backups['beta'][0]} --key key.txt --yes"

    write_users(operator, {"name": "alice"}, CAROL)
    await assert_refused(operator, "--allow-destructive user/beta/bob")
    await assert_succeeds(operator, f"{DEPLOY} --allow-destructive user/beta/bob --allow-destructive user/beta/alice")
    assert [list_refusing(operator, pem) for pem in first] == [{"one"}, {"one"}, set()]
    assert b"approver" not in x509.load_pem_x509_certificate(read_secret(operator, "alice-msp")).tbs_certificate_bytes
    assert not find_database(operator.world, read_secret(operator, CA_SECRET, "tls.crt")).accepts(
        "bob@beta-net", password
    )
    assert "bob" not in await assert_succeeds(operator, "bevel-tui renew --within 400d --dry-run")
    assert "bob" not in await assert_succeeds(operator, "bevel-tui certificates")

    leaked_key = read_secret(operator, "carol-msp", "keystore")
    assert (await operator.run("bevel-tui renew --new-key bob --yes")).code == 2
    await assert_succeeds(operator, "bevel-tui renew --new-key carol --yes")
    await assert_succeeds(operator, restore)
    await assert_succeeds(operator, DIFF)

    await assert_succeeds(operator, "kubectl --context east delete namespace beta-net")
    await assert_succeeds(operator, restore)
    write_users(operator, {"name": "alice"}, CAROL, channels=("one", "two"))
    await assert_succeeds(operator)
    assert [list_refusing(operator, pem) for pem in first] == [{"one", "two"}] * 3
    assert read_secret(operator, "carol-msp", "keystore") != leaked_key
    assert not list_refusing(operator, read_secret(operator, "carol-msp"))
    assert "  ! " not in await assert_succeeds(operator, DIFF)


@scenario_starting_from(deploy_three_users, "fabric", 1)
async def test_forgotten_users_and_strangers_are_revoked_by_name(operator: Operator) -> None:
    ca = [read_secret(operator, CA_SECRET, key) for key in ("tls.crt", "tls.key")]
    database = find_database(operator.world, ca[0])
    forgotten, strangers, registered = (
        issue_certificate(make_subject("", name, "client"), [], *ca)[0]
        for name in ("dave@beta-net", "Admin@beta-net", "eve")
    )
    database.issued += [strangers, registered]
    database.passwords["eve"] = "secret"
    values = f"--from-literal=keystore=key '--from-literal=signcerts={forgotten.decode()}'"
    await assert_succeeds(operator, f"kubectl --context east -n beta-net create secret generic dave-msp {values}")
    for mistake in ("identity/beta/peer0.beta-net", "certificate/beta/xyz"):
        assert (await operator.deploy("--allow-destructive", mistake)).code == 2

    serial = x509.load_pem_x509_certificate(strangers).serial_number
    consents = ("user/beta/dave", "identity/beta/eve", f"certificate/beta/{serial:x}")
    await assert_succeeds(operator, " --allow-destructive ".join((DEPLOY, *consents)))
    assert [list_refusing(operator, pem) for pem in (forgotten, strangers, registered)] == [{"one"}] * 3
    assert not list_refusing(operator, read_secret(operator, "bob-msp"))

"""A consortium with a past, on Fabric and on Besu. Each is built once, and every test gets its own copy.

    @with_past("fabric")
    async def test_something(past, tmp_path):
        finished = await past.consortium.deploy("bank", past.presets["founded"])

Real networks have old presets, old backups and former members, and many faults only show when a command meets those.
So this network has gone through these steps, all with bevel-tui's own commands:

| step | preset | Fabric | Besu |
|---|---|---|---|
| four operators found it | `founded` | a peer each, and an orderer for all but insurer | a validator each |
| each takes a backup | | | |
| carrier revokes a credential | `revoked`, on Fabric | the user clerk | its token for JSON-RPC |
| the others remove insurer | `shrunk` | it leaves the channel | its validator is voted out |
| they upgrade | `upgraded` | the chaincode, to version 2 | the nodes |
| bank renews | | all certificates except its CA's | its certificate for JSON-RPC |
| maker repairs | | the deleted StatefulSet of its peer | that of its validator |

Besu has no users to revoke, and its nodes have no certificates, so `renew` renews nothing there. As the manual says, its
operators replace the token and the certificate by deleting a Secret. Their next deployment creates the new one.

maker, carrier and bank remain, each with its own cluster. insurer was not asked, so its nodes still run in the cluster south,
and its last preset is `founded`. The cluster `SPARE_CLUSTER` is empty, for a new member or a recovery. The exchange is a folder
on Fabric, and a Git repository on Besu.

A copy has its own clusters, ledger, exchange, backups and state folder. `tests/deployed.py` has the rules for its test.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import AsyncIterator, Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Literal

import pytest

from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.ethereum.chain import Ledger
from tests.consortium.operators import (
    CLUSTERS,
    MEMBERS,
    Consortium,
    add_member,
    describe_besu,
    describe_fabric,
    start_consortium,
)
from tests.deployed import AsyncTest, with_copy_of
from tests.sequences.shell import environment

LedgerName = Literal["fabric", "besu"]

SPARE_CLUSTER = "spare"
_REMOVED_MEMBER = "insurer"
_REVOKED_USER = "clerk"
_BACKUP_KEY = "backup-key.txt"
#: the most that the manual promises (docs/partners.md#set-up-a-consortium)
_FOUNDING_TURNS = 3
#: longer than a new certificate lasts, and shorter than a new CA does
_RENEWAL_PERIOD = "400d"


@dataclass(frozen=True)
class SecretEntry:
    """An entry of an organization's Secret, with the value that it had before the past ended it."""

    organization: str
    secret: str
    key: str
    old_value: bytes = field(repr=False)


@dataclass(frozen=True)
class Past:
    """A running consortium, and what it has left behind."""

    ledger: LedgerName
    consortium: Consortium
    #: every version of the agreed preset by its name, oldest first. Make a new one with `consortium.edit`
    presets: dict[str, dict]
    #: each founding member's encrypted backup of the preset `founded`, and the file with the private key for all of them
    backups: dict[str, Path]
    backup_key: Path
    removed_member: str
    #: None on Besu
    revoked_user: str | None
    #: that user's certificate, or the JSON-RPC token
    revoked: SecretEntry
    #: the certificate of a peer, or that for JSON-RPC
    renewed: SecretEntry
    #: the StatefulSet of maker that was deleted, and that a repair has created again
    repaired: ObjectRef


def mark_past(ledger: LedgerName) -> pytest.MarkDecorator:
    """The mark that schedules a test with the others of its ledger.

    `with_past` applies it. A test whose ledger is a parameter gives it to each case, and has the mark `sandbox` too.
    """
    return pytest.mark.starts_from(_name_past(ledger))


def _name_past(ledger: LedgerName) -> str:
    return f"the past of {ledger}"


def with_past(ledger: LedgerName) -> Callable[[AsyncTest], Callable[..., None]]:
    """Decorate an async test whose first parameter is a `Past`."""

    def decorate(test: AsyncTest) -> Callable[..., None]:
        @functools.wraps(test)
        async def run_test(past: Past, **fixtures: object) -> None:
            with _use_state_folder(past.consortium.folder):
                await test(past, **fixtures)

        return with_copy_of(_name_past(ledger), functools.partial(_build_past, ledger))(run_test)

    return decorate


def _use_state_folder(folder: Path) -> contextlib.AbstractContextManager[None]:
    """Keep what the operators' machine remembers with the network, instead of in the home folder of one test."""
    return environment(XDG_STATE_HOME=str(folder / "state"))


@contextlib.asynccontextmanager
async def _build_past(ledger: LedgerName, folder: Path) -> AsyncIterator[Past]:
    if ledger == "fabric":
        document, place, operate = _describe_first_fabric_preset(), "folder", _operate_fabric
    else:
        document, place, operate = _describe_first_besu_preset(), "git", _operate_besu
    async with start_consortium(folder, document, place, clusters=(*CLUSTERS, SPARE_CLUSTER)) as consortium:
        with _use_state_folder(folder):
            past = await operate(consortium)
        yield past


def _describe_first_fabric_preset() -> dict:
    document = describe_fabric()
    add_member(document, _REMOVED_MEMBER, "south", {"orderers": 0, "peers": 1})
    document["platform"]["channels"][0]["participants"].append(_REMOVED_MEMBER)
    document["platform"]["chaincodes"][0]["channel"] = "orders"
    document["organizations"][1]["fabric"]["users"] = [{"name": _REVOKED_USER}]
    return document


async def _operate_fabric(consortium: Consortium) -> Past:
    presets = {"founded": consortium.agreed}
    await consortium.take_turns(most=_FOUNDING_TURNS)
    orders = consortium.channels["orders"]
    assert (len(orders.orderers), len(orders.peers), orders.committed["assets"].version) == (3, 4, "1")
    backups = await _take_backups(consortium)

    revoked = _remember_entry(consortium, "carrier", f"{_REVOKED_USER}-msp", "signcerts")
    presets["revoked"] = consortium.edit()
    del presets["revoked"]["organizations"][1]["fabric"]["users"]
    await consortium.take_turns(["carrier"], most=1, allow_destructive=(f"user/carrier/{_REVOKED_USER}",))

    presets["shrunk"] = _edit_out_member(consortium)
    presets["shrunk"]["platform"]["channels"][0]["participants"].remove(_REMOVED_MEMBER)
    await consortium.take_turns(allow_destructive=(_REMOVED_MEMBER,))

    presets["upgraded"] = consortium.edit()
    presets["upgraded"]["platform"]["chaincodes"][0] |= {"version": "2", "external": {"image": "example.test/assets:2"}}
    await consortium.take_turns(most=2)

    renewed = _remember_entry(consortium, "bank", "peer0-tls", "servercrt")
    await _run_successfully(consortium, "bank", f"renew PRESET --within {_RENEWAL_PERIOD} --yes")

    repaired = await _repair_node(consortium, "fabric-peernode-peer0")
    return Past(
        ledger="fabric",
        consortium=consortium,
        presets=presets,
        backups=backups,
        backup_key=consortium.folder / _BACKUP_KEY,
        removed_member=_REMOVED_MEMBER,
        revoked_user=_REVOKED_USER,
        revoked=revoked,
        renewed=renewed,
        repaired=repaired,
    )


def _describe_first_besu_preset() -> dict:
    document = describe_besu((*MEMBERS, _REMOVED_MEMBER))
    document["platform"] |= {"version": "26.11.0", "node_allowlist": True}
    return document


async def _operate_besu(consortium: Consortium) -> Past:
    presets = {"founded": consortium.agreed}
    await consortium.take_turns(most=_FOUNDING_TURNS)
    chain = consortium.sandbox.runtime.world.ledger(Ledger)
    nodes = list(chain.nodes())
    assert len(nodes) == 4
    assert set(chain.validators(nodes[0])) == {f"0x{node.key.address}" for node in nodes}
    backups = await _take_backups(consortium)

    revoked = _remember_entry(consortium, "carrier", "bevel-rpc-token", "token")
    await consortium.delete_object("carrier", "v1", "Secret", revoked.secret)
    presets["shrunk"] = _edit_out_member(consortium)
    await consortium.take_turns(allow_destructive=(_REMOVED_MEMBER,))

    renewed = _remember_entry(consortium, "bank", "bevel-rpc-tls", "tls.crt")
    await consortium.delete_object("bank", "v1", "Secret", renewed.secret)
    presets["upgraded"] = consortium.edit()
    presets["upgraded"]["platform"]["version"] = "26.11.2"
    await consortium.take_turns(most=1)

    repaired = await _repair_node(consortium, "besu-node-validator-1")
    return Past(
        ledger="besu",
        consortium=consortium,
        presets=presets,
        backups=backups,
        backup_key=consortium.folder / _BACKUP_KEY,
        removed_member=_REMOVED_MEMBER,
        revoked_user=None,
        revoked=revoked,
        renewed=renewed,
        repaired=repaired,
    )


async def _take_backups(consortium: Consortium) -> dict[str, Path]:
    key_file, folder = consortium.folder / _BACKUP_KEY, consortium.folder / "backups"
    backups = {}
    for name in (*MEMBERS, _REMOVED_MEMBER):
        key_option = f"--to {_read_public_key(key_file)}" if key_file.exists() else f"--new-key {key_file}"
        await _run_successfully(consortium, name, f"backup PRESET {key_option} --folder {folder} --yes")
        (backups[name],) = folder.glob(f"trade.{name}.*Z.age")
    return backups


def _read_public_key(key_file: Path) -> str:
    return next(word for word in key_file.read_text().split() if word.startswith("age1"))


def _edit_out_member(consortium: Consortium) -> dict:
    document = consortium.edit()
    del document["organizations"][-1], document["clusters"][-1]
    return document


async def _repair_node(consortium: Consortium, stateful_set: str) -> ObjectRef:
    deleted = await consortium.delete_object("maker", "apps/v1", "StatefulSet", stateful_set)
    await _run_successfully(consortium, "maker", "deploy PRESET --repair --yes")
    return deleted


def _remember_entry(consortium: Consortium, name: str, secret: str, key: str) -> SecretEntry:
    return SecretEntry(name, secret, key, consortium.read_secret(name, secret)[key])


async def _run_successfully(consortium: Consortium, name: str, line: str) -> None:
    result = await consortium.run(name, line)
    assert result.code == 0, str(result)

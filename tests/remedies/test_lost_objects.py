"""Lose one Secret, ConfigMap or volume of each kind, and follow the first advice that needs no backup.

The advice must work, and must leave every other key and volume alone unless the table says otherwise.
"""

from __future__ import annotations

import asyncio
import re
from dataclasses import dataclass, replace
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.api.repairs import is_fix, list_repairs
from bevel_tui.network.load import parse
from bevel_tui.network.save import dump
from bevel_tui.records.events import CheckDone
from bevel_tui.records.steps import ObjectRef
from tests.deployed import mark_deployed_copy, with_deployed_copy
from tests.remedies.user import User

REPAIR = "bevel-tui deploy harbour --repair"
FABRIC = str(Path(__file__).with_name("lost_objects_fabric.yaml"))
BESU = str(Path(__file__).with_name("lost_objects_besu.yaml"))
KINDS = {
    "secret": ("v1", "Secret"),
    "cm": ("v1", "ConfigMap"),
    "pvc": ("v1", "PersistentVolumeClaim"),
    "pod": ("v1", "Pod"),
    "job": ("batch/v1", "Job"),
}
PEER = "fabric-peernode-peer0-0"
ORDERER = "fabric-orderernode-orderer3-0"
CA = "fabric-ca-server-ferry-ca-0"
CA_KEY = "fabric-ca-server-certs"
VALIDATOR = "besu-node-validator-4"
MEMBER = "besu-node-member-ferry-1"
ALL_VALIDATORS = " ".join(f"pod/besu-node-validator-{number}-0" for number in range(1, 5))


@dataclass(frozen=True)
class Loss:
    """What is deleted, and the least destructive way forward."""

    namespace: str
    deleted: str
    #: the value of --allow-destructive that the advice asks for
    consent: str = ""
    #: the other Secrets and claims that the advice replaces
    costs: tuple[str, ...] = ()
    #: whether the network is healthy without any repair
    is_harmless: bool = False
    #: whether the ledger has to continue without the object
    stays_lost: bool = False
    is_repeated: bool = True


LOSSES = [
    Loss("port-net", "secret/admin-tls"),
    Loss("ferry-net", f"secret/peer0-msp pod/{PEER}", "reissue/ferry/peer0-msp", is_repeated=False),
    Loss("ferry-net", "secret/admin-msp", "reissue/ferry/admin-msp"),
    Loss("port-net", f"secret/orderer3-msp pod/{ORDERER}", "reissue/port/orderer3-msp"),
    Loss("port-net", f"secret/orderer3-tls pod/{ORDERER}", "orderer3", ("orderer3-msp", f"datadir-{ORDERER}")),
    Loss("port-net", "secret/orderer1-tls pod/fabric-orderernode-orderer1-0", "orderer1-tls", stays_lost=True),
    Loss("ferry-net", f"secret/{CA_KEY}", CA_KEY, stays_lost=True),
    Loss("ferry-net", f"secret/fabric-passwords pod/{PEER}"),
    Loss("port-net", f"cm/orderer-tls-cacert pod/{PEER}"),
    Loss("port-net", "cm/allchannel-genesis", "allchannel-genesis", stays_lost=True),
    Loss("ferry-net", f"pvc/ca-server-db-pvc-{CA} pod/{CA}", is_harmless=True),
    Loss("port-net", f"pvc/datadir-{ORDERER} pod/{ORDERER}"),
    Loss("port-bes", f"secret/{VALIDATOR}-keys"),
    Loss("port-bes", f"secret/{VALIDATOR}-keys pod/{VALIDATOR}-0", "validator-4", (f"data-{VALIDATOR}-0",)),
    Loss(
        "port-bes",
        "secret/besu-node-validator-2-keys pod/besu-node-validator-2-0",
        "besu-node-validator-2-keys",
        stays_lost=True,
    ),
    Loss("ferry-bes", f"secret/{MEMBER}-keys pod/{MEMBER}-0", "member-ferry-1", (f"data-{MEMBER}-0",)),
    Loss("port-bes", f"cm/besu-genesis {ALL_VALIDATORS}"),
    Loss("port-bes", f"cm/besu-peers pod/{VALIDATOR}-0"),
    Loss("port-bes", "cm/besu-bootnodes", "besu-bootnodes", stays_lost=True),
    Loss("ferry-bes", f"cm/besu-genesis pod/{MEMBER}-0"),
    Loss("port-bes", f"pvc/data-{VALIDATOR}-0 pod/{VALIDATOR}-0", is_harmless=True),
]


def choose_preset(loss: Loss) -> str:
    return FABRIC if loss.namespace.endswith("-net") else BESU


def name_case(loss: Loss):
    name = re.sub("[ /]", ":", f"{loss.namespace} {loss.deleted}")
    marks = [mark_deployed_copy(choose_preset(loss))]
    if loss.is_repeated:
        marks.append(pytest.mark.repeated)
    return pytest.param(loss, id=name, marks=marks)


@pytest.mark.sandbox
@pytest.mark.parametrize("loss", [name_case(loss) for loss in LOSSES])
def test_the_first_advice_works_and_loses_the_least(loss):
    with_deployed_copy(choose_preset(loss))(follow_first_advice)(loss=loss)


async def follow_first_advice(deployed, loss: Loss) -> None:
    user = User(deployed, "east", loss.namespace)
    before = await read_keys_and_volumes(user)
    deleted = await delete(user, loss.deleted)
    finding = await user.look(200)
    assert (finding is None) == loss.is_harmless, finding
    advice = finding.remedy if finding else ""
    assert next(iter(re.findall(r"--allow-destructive ([\w/-]+)", advice)), "") == loss.consent, advice

    if loss.consent:
        assert f"--allow-destructive {loss.consent}" in await expect_refusal(user)
    elif finding and finding.code == "LEDGER-CHANNEL":  # a node with an empty volume rejoins in a full deployment
        assert finding.command == REPAIR.removesuffix(" --repair")
    elif finding:
        assert finding.command == REPAIR or "Without a backup, deploy" in advice, finding
    counts = re.findall(r"`(orderers|validators): (\d)`", advice)
    for field, count in counts:
        set_founders_nodes(user, field, int(count))
        await deploy(user, loss.consent if count == counts[0][1] else "")
    if finding and finding.command == REPAIR:
        await user.paste(REPAIR)
    elif not counts:
        await deploy(user, loss.consent)

    if loss.stays_lost:
        assert await user.site.client.get(deleted[0]) is None
        await user.look(15)
        assert user.state.word == "Degraded"
    else:
        await user.expect_healthy()
    changed = await list_changed(user, before) - {(ref.namespace, ref.name) for ref in deleted}
    assert changed == {(loss.namespace, name) for name in loss.costs}


async def delete(user: User, objects: str) -> list[ObjectRef]:
    await asyncio.sleep(5)  # timestamps have whole seconds, and a new volume must be newer than the deployment
    refs = []
    for entry in objects.split():
        kind, name = entry.split("/")
        refs.append(ObjectRef(*KINDS[kind], name, user.namespace))
        assert await user.site.client.get(refs[-1]) is not None
        await user.site.client.delete(refs[-1])
    return refs


async def read_keys_and_volumes(user: User) -> dict[tuple[str, str], object]:
    """Return the data of each Secret and the UID of each claim, by namespace and name."""
    contents = {}
    for kind in ("Secret", "PersistentVolumeClaim"):
        for obj in await user.site.client.list("v1", kind):
            meta = obj["metadata"]
            if obj.get("type") != "helm.sh/release.v1":
                contents[meta["namespace"], meta["name"]] = obj.get("data", meta["uid"])
    return contents


async def list_changed(user: User, before: dict[tuple[str, str], object]) -> set[tuple[str, str]]:
    after = await read_keys_and_volumes(user)
    return {place for place, content in before.items() if after.get(place) != content}


def set_founders_nodes(user: User, field: str, count: int) -> None:
    preset = yaml.safe_load(dump(user.network))
    preset["organizations"][0][user.network.platform.type][field] = count
    user.network = parse(yaml.safe_dump(preset))


async def deploy(user: User, consent: str = "") -> None:
    options = replace(user.options, allow_destructive=tuple(consent.split()), timeout=300, check=False)
    end = [event async for event in api.deploy(user.network, options)][-1]
    assert end.outcome == "ok", (end.error, end.remedy)


async def expect_refusal(user: User) -> str:
    """Deploy without consent, and return the remedy of the refusal."""
    end = [event async for event in api.deploy(user.network, user.options)][-1]
    assert end.code == "destructive-change", end
    return end.remedy


@with_deployed_copy(FABRIC)
async def test_a_peer_endorses_with_its_data_after_an_announced_reissue(deployed):
    user = User(deployed, "east", "port-net")  # the endorsement policy needs this organization's only peer
    kubeconfig = user.options.kubeconfig
    call = api.ContractCall(contract="assets", function="Ship")
    earlier = await api.invoke_contract(user.network, call, kubeconfig=kubeconfig)
    await user.back_up()
    before = await read_keys_and_volumes(user)
    await delete(user, f"secret/peer0-tls pod/{PEER}")

    finding = await user.look(65)
    assert (user.state.word, finding.code) == ("Down", "JOB-RESULT-GONE")
    (repair,) = [repair for repair in list_repairs(user.snapshot, finding) if is_fix(repair, finding)]
    assert repair.effect.endswith(" The CA of port issues a new key and certificate for Secret peer0-tls.")
    preview = await api.preview(user.network, user.options)
    assert [(effect.code, effect.subject) for effect in preview.effects] == [("certificate-reissued", "port/peer0-tls")]

    events = [event async for event in api.deploy(user.network, replace(user.options, shown=preview.shown))]
    assert events[-1].outcome == "ok", events[-1]
    results = [event.result for event in events if isinstance(event, CheckDone)]
    assert {result.status for result in results if result.id == "ledger-transaction"} == {"ok"}
    await user.expect_healthy()
    assert (await api.invoke_contract(user.network, call, kubeconfig=kubeconfig)).block > earlier.block
    await user.restore()  # the old key in the backup is no conflict
    assert await list_changed(user, before) == {("port-net", "peer0-tls")}


@with_deployed_copy(FABRIC)
async def test_a_deleted_certificate_does_not_get_the_consent_for_another_lost_key(deployed):
    user = User(deployed, "east", "port-net")
    await delete(user, "secret/peer0-tls secret/orderer3-msp")
    await user.look(200)
    findings = [finding for finding in user.diagnosis.findings if finding.code == "JOB-RESULT-GONE"]
    (remedy,) = [finding.remedy for finding in findings if "peer0-tls" in finding.cause]
    assert "--allow-destructive" not in remedy

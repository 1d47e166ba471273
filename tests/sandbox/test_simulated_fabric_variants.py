"""Fabric 2.2, several orderer organizations and chaincode: each input taken away in turn, and Bevel's own words."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

import pytest
from cryptography import x509

from bevel_tui.sandbox.ledger_certificates import ATTRIBUTES
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.workloads.watch_cache import object_ref
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.repeated

NS, CARRIER = "supplychain-net", "carrier-net"
EAST, WEST = "east", "west"


async def document(run: Any, cluster: str, name: str, key: str, namespace: str = NS) -> dict[str, Any]:
    """A simulated block or transaction as the genesis Job wrote it."""
    found = await run.box.get(run.contexts[cluster], "ConfigMap", name, namespace)
    assert found, name
    # like a real block, it has its certificates verbatim, with their line breaks
    return dict(json.loads(base64.b64decode(found["data"][key]), strict=False))


async def break_anchor_transaction(run: Any, rerun: Any) -> None:
    """Without its transaction the file is empty, and that of another organization is refused."""
    context = run.contexts[EAST]
    anchor = (f"{EAST}/{CARRIER}/peer0-allchannel", "anchorpeer-peer0-allchannel")
    artifacts = object_ref("ConfigMap", CARRIER, "peer0-allchannel-anchor-artifacts")
    await run.box.clients[context].patch(artifacts, {"data": {"anchors.tx.json": ""}})
    await rerun(run, *anchor)
    await run.logged(EAST, anchor[1], "Invalid channel create transaction : bad header")
    name = "allchannel-supplychain-anchortx"
    other = (await run.box.get(context, "ConfigMap", name, NS))["data"][f"{name}_base64"]
    await run.box.clients[context].patch(artifacts, {"data": {"anchors.tx.json": other}})
    await rerun(run, *anchor)
    await run.logged(EAST, anchor[1], "/Channel/Application/supplychainMSP not satisfied")


@in_virtual_time
async def test_a_system_channel_and_transactions(open_plan_runner: Any, without_object: Any, rerun: Any) -> None:
    """Orderers wait for the block, a peer creates the channel, anchors come as transactions."""
    async with open_plan_runner("fabric-two-two") as run:
        await run.run(until=f"{EAST}/{NS}/orderer1")
        context = run.contexts[EAST]
        text = 'configmap "syschannel-genesis" not found'
        assert await run.box.event(context, "fabric-orderernode-orderer1-0", text) == "FailedMount"
        await run.run()
        system = await document(run, EAST, "syschannel-genesis", "syschannel-genesis_base64")
        assert system["consortium"] == ["supplychainMSP", "carrierMSP"]
        assert [c["host"] for c in system["consenters"]] == [f"orderer{n}.{NS}" for n in (1, 2, 3)]
        assert await run.box.get(context, "ConfigMap", "allchannel-genesis", NS) is None
        channel = run.box.world.ledger(Ledgers).channels["allchannel"]
        assert (len(channel.orderers), len(channel.peers)) == (3, 3)
        assert channel.anchors == {f"peer0.{NS}", f"peer0.{CARRIER}"}

        await break_anchor_transaction(run, rerun)

        create = (f"{EAST}/{CARRIER}/allchannel", "createchannel-allchannel")
        await rerun(run, *create)
        await run.logged(EAST, create[1], "Channel allchannel is already created.")
        del run.box.world.ledger(Ledgers).channels["allchannel"]
        async with without_object(run, EAST, "Secret", "admin-msp", CARRIER):
            await rerun(run, *create)
            await run.logged(EAST, create[1], 'secrets "admin-msp" not found')
        async with without_object(run, EAST, "ConfigMap", "peer0-orderer-tls-cacert", CARRIER):
            await rerun(run, *create)
            words = 'configmap "peer0-orderer-tls-cacert" not found'
            assert await run.box.event(context, create[1], words) == "FailedMount"
        async with without_object(run, EAST, "Service", "orderer1", NS):
            await rerun(run, *create)
            await run.logged(EAST, create[1], "failed to create deliver client for orderer")
        held = dict(run.box.world.mounted)
        run.box.world.mounted.clear()
        await rerun(run, *create)
        await run.logged(EAST, create[1], "orderer system channel is not defined")
        run.box.world.mounted.update(held)
        artifacts = object_ref("ConfigMap", CARRIER, "allchannel-channel-artifacts")
        await run.box.clients[context].patch(artifacts, {"data": {"channeltx_base64": ""}})
        await rerun(run, *create)
        await run.logged(EAST, create[1], "Invalid channel create transaction : bad header")


@in_virtual_time
async def test_orderers_of_two_organizations(open_plan_runner: Any, without_object: Any, rerun: Any) -> None:
    async with open_plan_runner("fabric-multi-orderer") as run:
        await run.run()
        block = await document(run, EAST, "allchannel-genesis", "allchannel-genesis_base64")
        assert block["orderer"] == ["supplychainMSP", "carrierMSP"]
        assert len({c["certificate"] for c in block["consenters"]}) == 5
        assert len(run.box.world.ledger(Ledgers).channels["allchannel"].orderers) == 5
        assert len(run.box.world.ledger(Ledgers).channels["audit"].orderers) == 5
        assert len(run.box.world.ledger(Ledgers).channels["audit"].peers) == 1

        step, job = f"{EAST}/{NS}/genesis", "genesis-job"
        # without the patch of the private copy the script fails as Bevel's does

        def unpatched(manifest: dict[str, Any]) -> None:
            (container,) = manifest["spec"]["template"]["spec"]["containers"]
            container["args"] = ["\n".join(x for x in container["args"][0].splitlines() if "mkdir" not in x)]

        await rerun(run, step, job, unpatched)
        await run.logged(EAST, job, "orderers/orderer-carrier-1/tls/server.crt: No such file or directory")
        # what was handed over of an orderer elsewhere
        key = (step, "files/orderer-carrier-2-orderer-tls.json")
        run.files[key] = json.dumps({"data": {}})
        objects = run.objects(next(s for s in run.plan.steps if s.id == step))
        maps = next(o for o in objects if o["metadata"]["name"] == "genesis-admin-msp-certs")
        where = object_ref("ConfigMap", NS, "genesis-admin-msp-certs")
        await run.box.clients[run.contexts[EAST]].patch(where, {"data": maps["data"]})
        await run.box.clients[run.contexts[EAST]].delete(object_ref("ConfigMap", NS, "allchannel-genesis"))
        await rerun(run, step, job)
        # the copy of the block where the others' orderers are
        create = (f"{WEST}/{CARRIER}/allchannel", "channel-create-allchannel")
        async with without_object(run, WEST, "ConfigMap", "allchannel-genesis", CARRIER):
            await rerun(run, *create)
            words = 'configmap "allchannel-genesis" not found'
            assert await run.box.event(run.contexts[WEST], create[1], words) == "FailedMount"

        secret = await run.box.get(run.contexts[WEST], "Secret", "clerk-msp", CARRIER)
        clerk = x509.load_pem_x509_certificate(base64.b64decode(secret["data"]["signcerts"]))
        told = clerk.extensions.get_extension_for_oid(ATTRIBUTES).value.public_bytes()
        assert json.loads(told) == {"attrs": {"department": "trade"}}


SOURCE = """
  chaincodes:
    - name: bond
      endorsement: OR('supplychainMSP.peer','carrierMSP.peer')
      repository: {url: git.example.test/bond.git, username: reader, password: {env: GIT}}
"""


@in_virtual_time
async def test_a_chaincode_that_peers_build(
    open_plan_runner: Any, without_object: Any, rerun: Any, tmp_path: Path
) -> None:
    from bevel_tui.network import shipped

    text = (shipped.read("fabric-two-two") or b"").decode()
    preset = tmp_path / "preset.yaml"
    preset.write_text(text.replace("\ngateway:", f"{SOURCE}\ngateway:", 1))
    async with open_plan_runner(str(preset)) as run:
        await run.run()
        assert run.box.world.ledger(Ledgers).channels["allchannel"].committed["bond"].policy.startswith("OR(")
        peers = list(run.box.world.ledger(Ledgers).installed.values())
        ids = {package_id for packages in peers for package_id in packages}
        assert len(ids) == 2, "one package per organization, fetched by its later peers"
        install = (f"{EAST}/{NS}/install-peer0-bond", "installchaincode-peer0-bond-1")
        run.box.world.ledger(Ledgers).installed.clear()
        async with without_object(run, EAST, "Secret", "chaincode-bond-git", NS):
            await rerun(run, *install)
            words = 'secret "chaincode-bond-git" not found'
            assert await run.box.event(run.contexts[EAST], install[1], words) == "FailedMount"

        def without(job: dict[str, Any]) -> None:
            volume = next(v for v in job["spec"]["template"]["spec"]["volumes"] if v["name"] == "certificates")
            volume["projected"]["sources"] = volume["projected"]["sources"][:2]

        await rerun(run, *install, without)
        await run.logged(EAST, install[1], "fatal: Authentication failed for 'https://git.example.test/bond.git/'")
        later = (f"{EAST}/{NS}/install-peer1-bond", "installchaincode-peer1-bond-1")
        run.box.world.ledger(Ledgers).installed.clear()
        await rerun(run, *later)
        await run.logged(EAST, later[1], "The required parameter 'package-id' is empty")

"""Substrate's Jobs and nodes: keys, genesis, IPFS; take away each input and the failure that Bevel shows appears."""

from __future__ import annotations

import base64
import json
from typing import Any

import pytest

from bevel_tui.platforms.common import base58
from bevel_tui.platforms.substrate import probes as health
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import read
from bevel_tui.sandbox.ledgers.substrate.chain import PERIOD
from bevel_tui.sandbox.ledgers.substrate.programs import decode_ss58, is_peer_id, peer_id, ss58
from bevel_tui.sandbox.workloads.fake_probe_pod import simulate
from bevel_tui.sandbox.workloads.watch_cache import object_ref
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.repeated

PRESET = "substrate-one-cluster"
EAST, OEM, TIER = "east", "oem-subs", "tierone-subs"
NODE = "oem-validator-2-node-substrate-node-0"


async def fields(run: Any, name: str, namespace: str) -> dict[str, Any]:
    found = await run.box.get(run.contexts[EAST], "Secret", name, namespace)
    assert set(found["data"]) == {"substrate-node-keys"}
    return dict(json.loads(base64.b64decode(found["data"]["substrate-node-keys"]))["data"])


async def chain(run: Any, namespace: str) -> dict[str, Any]:
    found = await run.box.get(run.contexts[EAST], "ConfigMap", "substrate-genesis", namespace)
    return dict(json.loads(base64.b64decode(found["data"]["genesis"])))


def test_addresses_and_ids_are_those_of_the_real_tools() -> None:
    """Alice's well-known key, and a peer id of libp2p's own documentation's form."""
    alice = bytes.fromhex("d43593c715fdd31c61141abd04a99fd6822c8558854ccde39a5684e7a56da27d")
    assert ss58(alice) == "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY"
    assert decode_ss58(ss58(alice)) == alice
    with pytest.raises(ValueError, match="5Grwva"):
        decode_ss58("5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQZ")
    assert peer_id(bytes(31) + b"\1") == "12D3KooWEyoppNCUx8Yx66oV9fJnriXwCcXwDDUA2kj6vnc6iDEp"
    assert is_peer_id(peer_id(bytes(32)))
    assert not is_peer_id("12D3KooW")
    assert not is_peer_id("0OIl")
    assert base58.decode(base58.encode(b"\0\0abc")) == b"\0\0abc"


async def look(run: Any, endpoints: list[Any]) -> PodReport:
    """What the simulated probe's log says of the nodes."""
    log: list[str] = []
    arguments = [question.argument for question in health.questions(endpoints)]
    await simulate(run.box.world, run.box.world.sites[run.contexts[EAST]], {"args": arguments}, log.append)
    return PodReport(EAST, read(log))


async def health_of(run: Any, endpoints: list[Any]) -> list[Any]:
    """The nodes' health, judged as a check does."""
    return health.evaluate(await look(run, endpoints), endpoints, len(health.questions(endpoints)) - 1)


async def finality(run: Any, endpoints: list[Any]) -> Any:
    """The first result about finalized blocks, once a block had its time."""
    await run.box.world.clock.sleep(2 * PERIOD)
    return health.compare([await look(run, endpoints)], {EAST: endpoints}, EAST)[0]


@in_virtual_time
async def test_the_whole_network(open_plan_runner: Any) -> None:
    async with open_plan_runner(PRESET) as run:
        await run.run()
        own = await fields(run, "oem-member-1-keys", OEM)
        assert set(own) == {
            "node_id", "node_key", "aura_seed", "aura_addr", "aura_file_b64", "grandpa_seed", "grandpa_addr",
            "grandpa_file_b64", "account_seed", "account_addr", "account_file_b64",
        }  # fmt: skip
        assert peer_id(bytes.fromhex(own["node_key"])) == own["node_id"]
        assert "account_addr" not in await fields(run, "oem-validator-1-keys", OEM)
        # of foreign keys the founder has the public halves only
        assert set(await fields(run, "tierone-member-1-keys", OEM)) == {
            "node_id", "aura_addr", "grandpa_addr", "account_addr",
        }  # fmt: skip
        # every validator has a vote, and members vouch for their own organization's nodes
        told = (await chain(run, OEM))["properties"]["simulated"]
        validators = [("oem", 1), ("oem", 2), ("tierone", 1), ("tierone", 2)]
        keys = [await fields(run, f"{org}-validator-{i}-keys", f"{org}-subs") for org, i in validators]
        assert told["authorities"] == [k["aura_addr"] for k in keys]
        assert {n for n, owner in told["nodes"] if owner == own["account_addr"]} == {
            own["node_id"], keys[0]["node_id"], keys[1]["node_id"],
        }  # fmt: skip
        assert len(told["nodes"]) == 3 + 3 + 1
        # the chain is everybody's, the sudo phrase the founder's alone
        assert await chain(run, TIER) == await chain(run, OEM)
        for namespace in (OEM, TIER):
            found = await run.box.get(run.contexts[EAST], "ConfigMap", "substrate-genesis", namespace)
            assert set(found["data"]) == {"genesis"}
            sudo = await run.box.get(run.contexts[EAST], "Secret", "substrate-sudo", namespace)
            assert (sudo is not None) is (namespace == OEM)
        for pod, role in ((NODE, "AUTHORITY"), ("tiertwo-member-1-node-substrate-node-0", "FULL")):
            text = run.log(EAST, pod)
            assert f"Role: {role}" in text
            assert "Inserted key aura into Keystore" in text
            assert "none of the authorities" not in text
            assert "not authorised" not in text
        # a pod that looks from inside is told of every node's peers; gateways expose no RPC
        endpoints = [e for step in run.plan.steps if step.kind == "release" for e in step.endpoints]
        results = await health_of(run, endpoints)
        assert len(results) == 7
        assert {(r.status, r.code) for r in results} == {("ok", None)}
        assert {result.summary for result in results} == {"the node has 6 peers and is in sync"}
        # blocks are finalized while more than two thirds of the validators run and are connected
        told = await finality(run, endpoints)
        assert (told.status, told.code) == ("ok", None), told.summary
        # two of four validators are not enough
        for name in ("oem-validator-1-node-substrate-node", "oem-validator-2-node-substrate-node"):
            client = run.box.clients[run.contexts[EAST]]
            await client.patch(object_ref("StatefulSet", OEM, name), {"spec": {"replicas": 0}})
            await run.view(EAST).until(["Pod"], lambda name=name: run.view(EAST).get("Pod", OEM, f"{name}-0") is None)
        running = [e for e in endpoints if "oem-validator" not in str(e.health)]
        await run.box.world.clock.sleep(health.HALTED)
        told = await finality(run, running)
        assert (told.status, told.code) == ("failed", "ledger-halted"), told.summary
        boot = (await run.box.get(run.contexts[EAST], "ConfigMap", "ipfs-boot-node", TIER))["data"]["peer_id"]
        address = f"/dns4/dscp-ipfs-node-oem-1-swarm.{OEM}/tcp/4001/p2p/{boot}"
        assert f"added {address}" in run.log(EAST, "dscp-ipfs-node-tierone-1-0")
        assert "connected to ws://tierone-member-1-node-substrate-node-0:9944" in run.log(
            EAST, "dscp-ipfs-node-tierone-1-0"
        )


def without(run: Any, kind: str, name: str, namespace: str) -> None:
    """Never create this object."""

    def spoil(obj: dict[str, Any]) -> dict[str, Any] | None:
        meta = obj["metadata"]
        gone = (obj["kind"], meta["name"], meta.get("namespace")) == (kind, name, namespace)
        return None if gone else obj

    run.intercept = spoil


@in_virtual_time
async def test_a_validator_whose_keys_nobody_hands_over_has_no_vote(open_plan_runner: Any) -> None:
    """Bevel's Job says so and goes on."""
    async with open_plan_runner(PRESET) as run:
        without(run, "Secret", "tierone-validator-1-keys", OEM)
        await run.run(until=f"{EAST}/{TIER}/tierone-validator-1-node")
        text = run.log(EAST, "oem-genesis")
        assert 'Error from server (NotFound): secrets "tierone-validator-1-keys" not found' in text
        assert "Error: Unable to retrieve aura_addr or grandpa_addr key for validator" in text
        assert len((await chain(run, OEM))["properties"]["simulated"]["authorities"]) == 3
        await run.logged(EAST, "tierone-validator-1-node-substrate-node-0", "none of the authorities of the chain")


@in_virtual_time
async def test_member_without_keys_does_not_join_the_chain(open_plan_runner: Any) -> None:
    async with open_plan_runner(PRESET) as run:
        without(run, "Secret", "tierone-member-1-keys", OEM)
        await run.run(until=f"{EAST}/{OEM}/oem-genesis")
        assert "Error parsing spec file" in run.log(EAST, "oem-genesis")
        found = await run.box.get(run.contexts[EAST], "ConfigMap", "substrate-genesis", OEM)
        assert found["data"]["genesis"] == ""
        step = next(s for s in run.plan.steps if s.id == f"{EAST}/{OEM}/oem-validator-1-node")
        for obj in run.objects(step):
            await run.create(run.contexts[EAST], obj)
        await run.logged(EAST, "oem-validator-1-node", "Failed to insert key aura into Keystore.")
        await run.logged(EAST, "oem-validator-1-node", "Error parsing spec file: EOF while parsing a value")


@in_virtual_time
async def test_a_balance_with_an_exponent_leaves_no_chain(open_plan_runner: Any) -> None:
    """jq since 1.7 writes numbers as it reads them, and the node's balances are whole numbers."""

    def spoil(obj: dict[str, Any]) -> dict[str, Any]:
        if (obj["kind"], obj["metadata"]["name"]) == ("Job", "oem-genesis"):
            container = obj["spec"]["template"]["spec"]["containers"][0]
            container["args"] = [a.replace("1152921504606846976", "1.152921504606847e+18") for a in container["args"]]
        return obj

    async with open_plan_runner(PRESET) as run:
        run.intercept = spoil
        await run.run(until=f"{EAST}/{OEM}/oem-genesis")
        assert "invalid type: floating point `1.152921504606847e+18`, expected u128" in run.log(EAST, "oem-genesis")
        found = await run.box.get(run.contexts[EAST], "ConfigMap", "substrate-genesis", OEM)
        assert found["data"]["genesis"] == ""


@pytest.mark.parametrize(("kind", "name"), [("ConfigMap", "substrate-genesis"), ("Secret", "oem-validator-2-keys")])
@in_virtual_time
async def test_a_node_needs_genesis_and_keys(open_plan_runner: Any, kind: str, name: str) -> None:
    async with open_plan_runner(PRESET) as run:
        await run.run(until=f"{EAST}/{OEM}/oem-validator-1-node")
        context = run.contexts[EAST]
        step = next(s for s in run.plan.steps if s.id == f"{EAST}/{OEM}/oem-validator-2-node")
        run.values[step.id] = await run.resolve_values(step, context)
        await run.box.clients[context].delete(object_ref(kind, OEM, name))
        for obj in run.objects(step):
            await run.create(context, obj)
        await run.box.event(context, NODE, f'{kind.lower()} "{name}" not found')


@in_virtual_time
async def test_a_node_needs_to_know_whom_it_dials(open_plan_runner: Any) -> None:
    """Without a boot node id the address that the chart puts together is none."""
    async with open_plan_runner(PRESET) as run:
        await run.run(until=f"{EAST}/{OEM}/oem-validator-1-node")
        step = next(s for s in run.plan.steps if s.id == f"{EAST}/{OEM}/oem-validator-2-node")
        boot = {**step.values["node"]["isBootnode"], "boot_node_id": ""}
        run.values[step.id] = {**step.values, "node": {**step.values["node"], "isBootnode": boot}}
        for obj in run.objects(step):
            await run.create(run.contexts[EAST], obj)
        await run.logged(EAST, NODE, "error: Invalid value for '--bootnodes <ADDR>...'")


@in_virtual_time
async def test_first_keys_release_creates_the_objects_that_pods_mount(open_plan_runner: Any) -> None:
    """G05, G06: without the tags there is neither ServiceAccount nor script."""
    async with open_plan_runner(PRESET) as run:
        await run.run(until=f"{EAST}/{OEM}")
        context = run.contexts[EAST]
        step = next(s for s in run.plan.steps if s.id == f"{EAST}/{OEM}/oem-validator-2")
        job = next(o for o in run.objects(step) if o["metadata"]["name"] == "oem-validator-2-generate-keys")
        await run.create(context, job)
        words = 'serviceaccount "vault-auth" not found'
        assert await run.box.event(context, "oem-validator-2-generate-keys", words) == "FailedCreate"
        account = {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": "vault-auth", "namespace": OEM}}
        await run.create(context, account)
        words = 'MountVolume.SetUp failed for volume "package-manager" : configmap "package-manager" not found'
        assert await run.box.event(context, "oem-validator-2-generate-keys", words) == "FailedMount"


@in_virtual_time
async def test_ipfs_needs_a_whole_address_to_dial(open_plan_runner: Any) -> None:
    async with open_plan_runner(PRESET) as run:
        await run.run(until=f"{EAST}/{TIER}/tierone-member-1-node")
        step = next(s for s in run.plan.steps if s.id == f"{EAST}/{TIER}/dscp-ipfs-node-tierone-1")
        config = {**step.values["config"], "ipfsBootNodeAddress": "/dns4/dscp-ipfs-node-oem-1-swarm/tcp/4001/p2p/"}
        run.values[step.id] = {**step.values, "config": config}
        for obj in run.objects(step):
            await run.create(run.contexts[EAST], obj)
        await run.logged(EAST, "dscp-ipfs-node-tierone-1-0", "Error: invalid peer address: failed to parse multiaddr")

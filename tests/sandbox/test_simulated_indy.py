"""Indy's Jobs and pool: keys, genesis, registration; take away each input and the failure that Bevel shows appears."""

from __future__ import annotations

import base64
import json
from typing import Any

import pytest

from bevel_tui.sandbox.ledgers.indy.programs import Pools, ledger_id, parse_transactions
from bevel_tui.sandbox.workloads.watch_cache import object_ref
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.repeated

EAST, WEST = "east", "west"
FOUNDER, OTHER = "authority-ns", "university-ns"
ENDORSER = f"{EAST}/{FOUNDER}/university-endorser-id"


async def secret(run: Any, cluster: str, namespace: str, name: str) -> dict[str, Any]:
    found = await run.box.get(run.contexts[cluster], "Secret", name, namespace)
    return dict(json.loads(base64.b64decode(found["data"]["value"])))


async def data(run: Any, cluster: str, namespace: str, name: str) -> str:
    found = await run.box.get(run.contexts[cluster], "ConfigMap", name, namespace)
    (text,) = found["data"].values()
    return str(text)


@in_virtual_time
async def test_genesis_has_all_keys_and_addresses_and_the_pool_registers_the_endorser(open_plan_runner: Any) -> None:
    async with open_plan_runner("indy-two-clusters") as run:
        await run.run()
        domain = parse_transactions(await data(run, EAST, FOUNDER, "dtg"))
        pool = parse_transactions(await data(run, EAST, FOUNDER, "ptg"))
        roles = [(d["txn"]["data"]["alias"], d["txn"]["data"]["role"]) for d in domain]
        assert roles == [
            ("authority-trustee", "0"),
            *((f"authority-steward-{i}", "2") for i in (1, 2)),
            *((f"university-steward-{i}", "2") for i in (1, 2)),
        ]
        trustee = await secret(run, EAST, FOUNDER, "authority-trustee-identity-public")
        assert domain[0]["txn"]["data"]["dest"] == trustee["did"]
        assert domain[4]["txn"]["metadata"] == {"from": trustee["did"]}
        keys = await secret(run, WEST, OTHER, "university-steward-2-node-public-verif-keys")
        bls = await secret(run, WEST, OTHER, "university-steward-2-node-public-bls-keys")
        last = pool[3]["txn"]["data"]
        assert last["dest"] == keys["verification-key"]
        assert last["data"] == {
            "alias": "university-steward-2",
            "blskey": bls["bls-public-key"],
            "blskey_pop": bls["bls-key-pop"],
            "client_ip": "127.101.2.1",
            "client_port": 15013,
            "node_ip": "127.101.2.1",
            "node_port": 15012,
            "services": ["VALIDATOR"],
        }
        assert pool[0]["txn"]["data"]["data"]["node_ip"] == "127.101.1.1"
        assert [d["txnMetadata"]["seqNo"] for d in (*domain, *pool)] == [1, 2, 3, 4, 5, 1, 2, 3, 4]
        for name in ("dtg", "ptg"):
            assert await data(run, WEST, OTHER, name) == await data(run, EAST, FOUNDER, name)

        keys = await secret(run, WEST, OTHER, "university-endorser-node-public-verif-keys")
        did = await secret(run, WEST, OTHER, "university-endorser-identity-public")
        ledger = run.box.world.ledger(Pools).identities[ledger_id(await data(run, EAST, FOUNDER, "ptg"))]
        assert ledger == {did["did"]: (keys["verification-key"], "ENDORSER")}


@in_virtual_time
async def test_existing_keys_are_kept_and_an_outdated_genesis_is_refused(open_plan_runner: Any, rerun: Any) -> None:
    async with open_plan_runner("indy-one-cluster") as run:
        genesis = f"{EAST}/{FOUNDER}/genesis"
        await run.run(until=genesis)
        before = await data(run, EAST, FOUNDER, "ptg")
        view = run.view(EAST)
        await rerun(run, genesis, "indy-genesis")
        await view.until(
            ["Job"], lambda: (view.get("Job", FOUNDER, "indy-genesis") or {}).get("status", {}).get("succeeded")
        )
        assert await data(run, EAST, FOUNDER, "ptg") == before
        did = await secret(run, EAST, FOUNDER, "authority-trustee-identity-public")
        await rerun(run, f"{EAST}/{FOUNDER}/authority-keys", "indy-key-mgmt-job")
        await view.until(
            ["Job"], lambda: (view.get("Job", FOUNDER, "indy-key-mgmt-job") or {}).get("status", {}).get("succeeded")
        )
        assert await secret(run, EAST, FOUNDER, "authority-trustee-identity-public") == did
        # I05: one of other keys is in the way
        body = {"data": {"pool_transactions_genesis": "{}"}}
        await run.box.clients[run.contexts[EAST]].patch(object_ref("ConfigMap", FOUNDER, "ptg"), body)
        await rerun(run, genesis, "indy-genesis")
        await run.logged(EAST, "indy-genesis", 'configmaps "ptg" already exists')


@in_virtual_time
async def test_one_steward_in_four_may_be_missing_but_not_two(open_plan_runner: Any, rerun: Any) -> None:
    """A client needs all but a third of the pool."""
    async with open_plan_runner("indy-two-clusters") as run:
        await run.run()
        view, client = run.view(WEST), run.box.clients[run.contexts[WEST]]
        for number, words in ((1, "has this identity already"), (2, "Pool Connection failed...")):
            name = f"university-steward-{number}"
            await client.patch(object_ref("StatefulSet", OTHER, name), {"spec": {"replicas": 0}})
            await view.until(["Pod"], lambda name=name: view.get("Pod", OTHER, f"{name}-0") is None)
            await rerun(run, ENDORSER, "university-endorser-id")
            await run.logged(EAST, "university-endorser-id", words)


@in_virtual_time
async def test_a_gateway_that_moves_loses_the_pool(open_plan_runner: Any, rerun: Any) -> None:
    """the genesis names the address for good."""
    async with open_plan_runner("indy-two-clusters") as run:
        await run.run()
        moved = {"status": {"loadBalancer": {"ingress": [{"ip": "127.101.2.77"}]}}}
        client = run.box.clients[run.contexts[WEST]]
        await client.patch(object_ref("Service", "ambassador", "emissary-ingress"), moved, subresource="status")
        world = run.box.world
        await run.view(WEST).until(
            ["Service"],
            lambda: (
                (run.view(WEST).get("Service", "ambassador", "emissary-ingress") or {})["status"]["loadBalancer"][
                    "ingress"
                ][0]["ip"]
                == "127.101.2.77"
            ),
        )
        assert world.tcp_route is not None
        await rerun(run, ENDORSER, "university-endorser-id")
        await run.logged(EAST, "university-endorser-id", "Pool Connection failed...")


@in_virtual_time
async def test_a_registration_mounts_genesis_and_trustee(
    open_plan_runner: Any, without_object: Any, rerun: Any
) -> None:
    async with open_plan_runner("indy-one-cluster") as run:
        await run.run()
        for kind, name in (
            ("ConfigMap", "ptg"),
            ("Secret", "authority-trustee-identity-private"),
            ("Secret", "authority-trustee-identity-public"),
        ):
            async with without_object(run, EAST, kind, name, FOUNDER):
                await rerun(run, ENDORSER, "university-endorser-id")
                event = f'{kind.lower()} "{name}" not found'
                assert await run.box.event(run.contexts[EAST], "university-endorser-id", event) == "FailedMount"
            await run.logged(EAST, "university-endorser-id", "has this identity already")


@in_virtual_time
async def test_the_ledger_refuses_an_identity_that_it_has(open_plan_runner: Any, rerun: Any) -> None:
    """As Bevel's script finds it; the patched one then asks the ledger for the identity."""

    def unpatched(job: dict[str, Any]) -> None:
        container = job["spec"]["template"]["spec"]["containers"][0]
        container["args"] = ["./home/indy-ledger.sh"]

    async with open_plan_runner("indy-one-cluster") as run:
        await run.run()
        await rerun(run, ENDORSER, "university-endorser-id", unpatched)
        await run.logged(EAST, "university-endorser-id", "Transaction Failed")
        await rerun(run, ENDORSER, "university-endorser-id")
        await run.logged(EAST, "university-endorser-id", "has this identity already")


@in_virtual_time
async def test_what_a_registration_is_told(open_plan_runner: Any, rerun: Any) -> None:
    async with open_plan_runner("indy-one-cluster") as run:
        await run.run()
        client = run.box.clients[run.contexts[EAST]]
        keys = object_ref("ConfigMap", FOUNDER, "university-endorser-id-keys")
        good = (await client.get(keys))["data"]
        for key, what in (("did", "Identity DID"), ("verkey", "Identity Verkey")):
            await client.patch(keys, {"data": {key: ""}})
            await rerun(run, ENDORSER, "university-endorser-id")
            await run.logged(EAST, "university-endorser-id", f"Script Failed: {what} Missing")
            await client.patch(keys, {"data": good})
        # a trustee whom the ledger does not know
        other = {"value": base64.b64encode(json.dumps({"seed": "x" * 32}).encode()).decode()}
        await client.patch(object_ref("Secret", FOUNDER, "authority-trustee-identity-private"), {"data": other})
        await rerun(run, ENDORSER, "university-endorser-id")
        await run.logged(EAST, "university-endorser-id", "Transaction Failed")


@in_virtual_time
async def test_a_steward_starts_with_its_keys_and_a_genesis_only(open_plan_runner: Any) -> None:
    """its init container only says in its log that a Secret is missing; the node then finds no key."""
    async with open_plan_runner("indy-one-cluster") as run:
        await run.run(until=f"{EAST}/{OTHER}/genesis")
        client, context = run.box.clients[run.contexts[EAST]], run.contexts[EAST]
        await client.delete(object_ref("Secret", OTHER, "university-steward-1-node-private-sig-keys"))
        step = next(s for s in run.plan.steps if s.id == f"{EAST}/{OTHER}/university-steward-1")
        run.values[step.id] = await run.resolve_values(step, context)
        for obj in run.objects(step):
            await run.create(context, obj)
        await run.logged(EAST, "university-steward-1-0", '"university-steward-1-node-private-sig-keys" not found')
        await run.logged(EAST, "university-steward-1-0", "No public key found")


@in_virtual_time
async def test_names_that_the_key_generator_takes_for_an_attack(open_plan_runner: Any, rerun: Any) -> None:
    async with open_plan_runner("indy-one-cluster") as run:
        await run.run(until=f"{EAST}/{FOUNDER}/authority-keys")

        def change(job: dict[str, Any]) -> None:
            container = job["spec"]["template"]["spec"]["containers"][0]
            container["args"] = [container["args"][0].replace("authority-trustee", "union-trustee")]

        await rerun(run, f"{EAST}/{FOUNDER}/authority-keys", "indy-key-mgmt-job", change)
        await run.logged(EAST, "indy-key-mgmt-job", "Detected potential SQL injection attempt.")


@in_virtual_time
async def test_keys_go_when_the_chart_says_so(open_plan_runner: Any, rerun: Any) -> None:
    async with open_plan_runner("indy-one-cluster") as run:
        keys = f"{EAST}/{FOUNDER}/authority-keys"
        await run.run(until=keys)
        view = run.view(EAST)
        script = "deleteAllSecret $(generate_identity authority-trustee trustees)"

        def change(job: dict[str, Any]) -> None:
            job["spec"]["template"]["spec"]["containers"][0] |= {"command": ["sh", "-c"], "args": [script]}

        name = "authority-trustee-identity-private"
        await rerun(run, keys, "indy-key-mgmt-cleanup")
        await view.until(
            ["Job"],
            lambda: (view.get("Job", FOUNDER, "indy-key-mgmt-cleanup") or {}).get("status", {}).get("succeeded"),
        )
        assert view.get("Secret", FOUNDER, name), "removeKeysOnDelete is false"
        await rerun(run, keys, "indy-key-mgmt-cleanup", change)
        await view.until(["Secret"], lambda: view.get("Secret", FOUNDER, name) is None)

"""What a deployment does about manual changes, what the gate refuses, and what `--repair` leaves alone."""

import asyncio

from bevel_tui.records.network import IgnoredField
from bevel_tui.records.objects import KubeObject, Workload
from tests.deployed import with_deployed_copy
from tests.operations.deploy.repair.manual_edits import BESU, CONTAINER, VARIABLE, operate, require_success, with_pods


def ignoring(network, entry):
    return network.model_copy(update={"ignore_drift": (IgnoredField(**entry),)})


async def list_variables(operator, node):
    return [one["name"] for one in Workload(await operator.get(node)).pod_spec.containers[0].parts("env")]


def list_restarted(before, after):
    return {name for name, _ in after - before}


@with_deployed_copy(BESU)
async def test_a_repair_needs_no_chart_applies_no_edit_and_restarts_only_what_drifted(deployed, tmp_path):
    async with operate(deployed) as operator:
        node = operator.find("StatefulSet", "validator-1")
        service = operator.find("Service", "validator-2")
        await operator.edit(node, "add", f"{CONTAINER}/env", [VARIABLE])
        await operator.edit(node, "add", "/metadata/annotations/team", "blue")
        await operator.delete(service)
        await asyncio.sleep(30)
        pods = await operator.read_pods()
        edited = with_pods(deployed.network, labels={"edited": "yes"})

        require_success(await operator.deploy(edited, repair=True, charts=str(tmp_path), gateway_charts=str(tmp_path)))

        assert list_restarted(pods, await operator.read_pods()) == {node[1].name}
        live = Workload(await operator.get(node))
        assert "BY_HAND" not in await list_variables(operator, node)
        assert (live.annotations["team"], "edited" in live.template.labels) == ("blue", False)
        assert await operator.get(service)
        assert (await operator.preview()).changes == ()


@with_deployed_copy(BESU)
async def test_removing_the_last_field_of_a_map_is_drift(deployed):
    async with operate(deployed) as operator:
        host = next(place for place, obj in operator.manifests.items() if KubeObject(obj).spec.flag("requestPolicy"))
        await operator.edit(host, "remove", "/spec/requestPolicy/insecure/action")
        assert (await operator.preview()).has_drift


@with_deployed_copy(BESU)
async def test_a_newer_image_is_not_downgraded_even_without_a_pod(deployed):
    async with operate(deployed) as operator:
        node = operator.find("StatefulSet", "validator-1")
        await operator.edit(node, "replace", f"{CONTAINER}/image", "docker.io/hyperledger/besu:99.1.0")
        await operator.edit(node, "replace", "/spec/replicas", 0)
        await asyncio.sleep(30)
        generations = await operator.read_generations()
        assert [one.code for one in (await operator.preview(repair=True)).effects if one.is_guarded] == ["data-too-new"]
        assert (await operator.deploy(repair=True))[-1].outcome != "ok"
        assert await operator.read_generations() == generations


async def recreate(operator, node, change):
    live = await operator.get(node)
    await operator.delete(node, propagation="Orphan")
    await asyncio.sleep(5)
    metadata = {key: live["metadata"][key] for key in ("name", "namespace", "labels", "annotations")}
    change(live["spec"])
    recreated = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": metadata, "spec": live["spec"]}
    await operator.clients[node[0]].apply(recreated, manager="kubectl")


@with_deployed_copy(BESU)
async def test_an_immutable_field_is_refused_until_the_object_is_deleted(deployed):
    async with operate(deployed) as operator:
        node = operator.find("StatefulSet", "validator-1")
        await recreate(operator, node, lambda spec: spec.update(serviceName="other"))
        assert [one.code for one in (await operator.preview()).effects if one.is_guarded] == ["drift-immutable"]
        await operator.delete(node, propagation="Orphan")
        require_success(await operator.deploy(repair=True))
        assert (await operator.get(node))["spec"]["serviceName"] != "other"


@with_deployed_copy(BESU)
async def test_extra_replicas_go_unless_their_volumes_would_be_deleted(deployed):
    async with operate(deployed) as operator:
        node = operator.find("StatefulSet", "validator-1")
        policy = "/spec/persistentVolumeClaimRetentionPolicy"
        await operator.edit(node, "replace", "/spec/replicas", 2)
        await operator.edit(node, "add", policy, {"whenScaled": "Delete", "whenDeleted": "Retain"})
        await asyncio.sleep(30)
        effects = (await operator.preview()).effects
        assert [one.code for one in effects if one.is_guarded] == ["scale-down-deletes-volumes"]
        await operator.edit(node, "replace", f"{policy}/whenScaled", "Retain")
        require_success(await operator.deploy())
        assert Workload(await operator.get(node)).replicas == 1


@with_deployed_copy(BESU)
async def test_a_selector_that_stays_broken_fails_at_once(deployed):
    async with operate(deployed) as operator:
        await operator.edit(operator.find("Service", "validator-1"), "replace", "/spec/selector", {"app": "nope"})
        network = ignoring(deployed.network, {"kind": "Service", "field": "spec.selector"})
        assert "not-repaired" in [one.code for one in (await operator.preview(network)).effects]
        finished = (await operator.deploy(network))[-1]
        assert finished.outcome == "failed"
        assert finished.duration < 30


@with_deployed_copy(BESU)
async def test_a_repair_does_not_start_a_second_ledger(deployed):
    async with operate(deployed) as operator:
        for cluster, ref in (place for place in operator.manifests if place[1].kind == "StatefulSet"):
            await operator.edit((cluster, ref), "replace", "/spec/replicas", 0)
        await asyncio.sleep(60)
        for client in operator.clients.values():
            for claim in await client.list("v1", "PersistentVolumeClaim"):
                await client.delete(KubeObject(claim).ref)
        await asyncio.sleep(10)
        generations = await operator.read_generations()
        ordinary, repair = [(await operator.deploy(repair=is_repair))[-1] for is_repair in (False, True)]
        assert (repair.exit_code, repair.code, repair.error) == (2, "destructive-change", ordinary.error)
        assert await operator.read_generations() == generations

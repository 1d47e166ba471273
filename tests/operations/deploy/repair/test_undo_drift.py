"""What a deployment does about manual changes, what the gate refuses, and what `--repair` leaves alone."""

import asyncio
from dataclasses import replace
from pathlib import Path

import yaml

from bevel_tui.clusters.helm.choose_driver import choose
from bevel_tui.clusters.helm.driver import HelmOperation
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.records.network import IgnoredField
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.records.steps import ObjectRef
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
async def test_the_plan_names_each_change_and_its_advice_keeps_it_through_an_upgrade(deployed):
    async with operate(deployed) as operator:
        node = operator.find("StatefulSet", "validator-1")
        await operator.edit(node, "replace", f"{CONTAINER}/imagePullPolicy", "Always")
        await operator.edit(node, "add", f"{CONTAINER}/env", [VARIABLE])
        effects = (await operator.preview()).effects
        pull_policy, variable = (one.postscript.text for one in effects if one.code == "value-overwritten")
        assert variable == "To keep it, set pods.roles.ROLE.env in the preset"

        network = ignoring(deployed.network, yaml.safe_load(pull_policy.partition("preset: ")[2]))
        network = with_pods(network, labels={"edited": "yes"})
        require_success(await operator.deploy(network))

        live = Workload(await operator.get(node))
        assert (live.pod_spec.containers[0]["imagePullPolicy"], live.template.labels["edited"]) == ("Always", "yes")
        assert "BY_HAND" not in await list_variables(operator, node)
        assert (await operator.preview(network)).changes == ()


@with_deployed_copy(BESU)
async def test_helm_manages_a_restored_field_again(deployed):
    async with operate(deployed) as operator:
        service = operator.find("Service", "validator-1")
        await operator.edit(service, "replace", "/spec/selector", {"app": "nope"})
        pods = await operator.read_pods()
        (lost,) = (one for one in (await operator.preview()).effects if one.code == "value-overwritten")
        assert yaml.safe_load(lost.postscript.text.partition("preset: ")[2])["field"] == "spec.selector"
        require_success(await operator.deploy())
        entries = (await operator.get(service))["metadata"]["managedFields"]
        owners = [
            (one["manager"], one["operation"]) for one in entries if "f:selector" in one["fieldsV1"].get("f:spec", {})
        ]
        assert (owners, await operator.read_pods()) == ([("helm", "Apply")], pods)


@with_deployed_copy(BESU)
async def test_a_helm_rollback_by_hand_is_undone(deployed):
    async with operate(deployed) as operator:
        network = with_pods(deployed.network, labels={"edited": "yes"})
        require_success(await operator.deploy(network, check=False))
        cluster, ref = node = operator.find("StatefulSet", "validator-1")
        context = deployed.network.cluster(cluster).context
        operation = HelmOperation(
            verb="rollback",
            release="validator-1",
            namespace=ref.namespace,
            kubeconfig=deployed.sandbox.kubeconfig,
            context=context,
        )
        assert (await (await choose(None)).run(replace(operation, revision=1))).ok
        await asyncio.sleep(30)
        assert "edited" not in Workload(await operator.get(node)).template.labels

        require_success(await operator.deploy(network, repair=True))

        assert Workload(await operator.get(node)).template.labels["edited"] == "yes"
        records = (await release_records(operator.clients[cluster], ref.namespace))["validator-1"]
        assert [record.status for record in records] == ["superseded"] * 3 + ["deployed"]
        assert (await operator.preview(network)).changes == ()
        require_success(await operator.deploy(deployed.network, check=False))  # Helm accepts the new record
        assert "edited" not in Workload(await operator.get(node)).template.labels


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
async def test_a_volume_that_was_grown_by_hand_stays(deployed):
    def grow(spec):
        spec["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"] = "900Gi"

    async with operate(deployed) as operator:
        node = operator.find("StatefulSet", "validator-1")
        await recreate(operator, node, grow)
        await operator.edit(node, "add", f"{CONTAINER}/env", [VARIABLE])
        require_success(await operator.deploy())
        assert Workload(await operator.get(node)).claim_templates[0].spec["resources"]["requests"]["storage"] == "900Gi"
        assert (await operator.preview()).changes == ()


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
async def test_only_a_pod_that_has_read_a_changed_configuration_restarts(deployed):
    async with operate(deployed) as operator:
        unread, read = (operator.find("ConfigMap", f"validator-{number}") for number in (1, 2))
        for place in (unread, read):
            key, text = next(iter((await operator.get(place))["data"].items()))
            await operator.edit(place, "replace", f"/data/{key}", f"{text}\n# by hand")
        cluster, node = operator.find("StatefulSet", "validator-2")
        await operator.delete((cluster, ObjectRef("v1", "Pod", node.first_pod, node.namespace)))
        await asyncio.sleep(60)
        pods = await operator.read_pods()
        require_success(await operator.deploy())
        assert list_restarted(pods, await operator.read_pods()) == {node.name}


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
async def test_a_repair_does_not_continue_a_failed_change(deployed):
    async with operate(deployed) as operator:
        broken = with_pods(deployed.network, node_selector={"no": "node"})
        broken = broken.model_copy(update={"probe": broken.probe.model_copy(update={"admission": False})})
        assert (await operator.deploy(broken, timeout=120.0))[-1].outcome != "ok"
        remaining = {change.step for change in (await operator.preview(broken)).changes}
        assert remaining
        service = operator.find("Service", "validator-2")
        await operator.delete(service)
        pods = await operator.read_pods()

        finished = (await operator.deploy(repair=True))[-1]

        assert (finished.outcome, await operator.read_pods()) == ("failed", pods)
        assert await operator.get(service)
        assert {change.step for change in (await operator.preview(broken)).changes} == remaining


@with_deployed_copy(BESU)
async def test_a_repair_reinstalls_a_release_that_is_gone(deployed):
    async with operate(deployed) as operator:
        cluster, ref = node = operator.find("StatefulSet", "validator-1")
        records = (await release_records(operator.clients[cluster], ref.namespace))["validator-1"]
        await operator.delete((cluster, ObjectRef("v1", "Secret", records[-1].secret, ref.namespace)))
        await operator.delete(node)
        await asyncio.sleep(60)
        pods = await operator.read_pods()
        require_success(await operator.deploy(with_pods(deployed.network, labels={"edited": "yes"}), repair=True))
        assert list_restarted(pods, await operator.read_pods()) == {ref.name}
        assert (await operator.preview()).changes == ()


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


@with_deployed_copy(BESU)
async def test_a_service_is_restored_although_an_earlier_step_fails(deployed):
    async with operate(deployed) as operator:
        await operator.edit(operator.find("Service", "validator-1"), "replace", "/spec/selector", {"app": "nope"})
        service = operator.find("Service", "validator-2")
        await operator.delete(service)
        network = ignoring(deployed.network, {"kind": "Service", "field": "spec.selector"})
        assert (await operator.deploy(network))[-1].outcome == "failed"
        assert await operator.get(service)


@with_deployed_copy(BESU)
async def test_a_pod_restarts_if_it_has_read_a_changed_object_of_another_release(deployed):
    async with operate(deployed) as operator:
        cluster, node = operator.find("StatefulSet", "member-carrier-1")
        genesis = (cluster, ObjectRef("v1", "ConfigMap", "besu-genesis", node.namespace))
        text = (await operator.get(genesis))["data"]["genesis.json"]
        await operator.edit(genesis, "replace", "/data/genesis.json", f"{text}\n")
        await operator.delete((cluster, ObjectRef("v1", "Pod", node.first_pod, node.namespace)))
        await asyncio.sleep(60)
        pods = await operator.read_pods()
        require_success(await operator.deploy(repair=True))
        assert list_restarted(pods, await operator.read_pods()) == {node.name}
        assert (await operator.preview()).changes == ()


@with_deployed_copy(str(Path(__file__).with_name("two-validating-organizations.yaml")))
async def test_a_repair_keeps_the_record_of_the_plans_that_the_releases_stand_for(deployed):
    async with operate(deployed) as operator:
        record = ("east", ObjectRef("v1", "ConfigMap", "bevel-tui-coin.founding", "bevel-tui"))
        before = (await operator.get(record))["data"]
        await operator.delete(operator.find("ConfigMap", "besu-config"))
        require_success(await operator.deploy(repair=True))
        assert (await operator.get(record))["data"] == before

"""Both Cordas' Jobs, services and nodes; take away each input and the failure that Bevel (or Corda) shows appears."""

from __future__ import annotations

import asyncio
import base64
import json
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest
from cryptography import x509

from bevel_tui.explorer.read_ledger import follow_ledger
from bevel_tui.platforms.common.certificates.enrolment_records import read_dns_names
from bevel_tui.records.ledger import LedgerQuery, NodeHeight
from bevel_tui.sandbox.ledger_certificates import create_authority, make_subject, self_signed
from bevel_tui.sandbox.ledgers.corda.services import CACHE_SECONDS, Zones, find_root_certificate, key_store
from bevel_tui.sandbox.workloads.watch_cache import object_ref
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.repeated

ONE, TWO = "corda-one-cluster", "corda-two-clusters"
ENTERPRISE, ENTERPRISE_TWO = "corda-enterprise-one-cluster", "corda-enterprise-two-clusters"
MAIN, EAST, WEST = "main", "east", "west"
NS, MAKER = "supplychain-ns", "manufacturer-ns"
ENT, MAKER_ENT = "supplychain-ent", "manufacturer-ent"
NOTARY, NODE = "notary-supplychain-1", "node-manufacturer-1"
NOTARY_NAME = "O=Supplychain,OU=Notary,L=51.50/-0.13/London,C=GB"
SERVICE_NAME = NOTARY_NAME.replace("OU=Notary", "OU=Notary Service")
MAKER_NAME = "O=Manufacturer,OU=Manufacturer,L=47.38/8.54/Zurich,C=CH"

Change = Callable[[dict[str, Any]], dict[str, Any] | None]


async def secret(run: Any, cluster: str, name: str, namespace: str) -> dict[str, bytes]:
    found = await run.box.get(run.contexts[cluster], "Secret", name, namespace)
    return {key: base64.b64decode(value) for key, value in found["data"].items()}


def zone(run: Any, cluster: str, namespace: str) -> Any:
    return run.box.world.ledger(Zones).all[run.contexts[cluster], namespace]


async def write_passwords(run: Any, step: Any) -> None:
    for need in run.plan.steps:
        if need.id in step.needs and need.kind == "keys":
            await run.step(need)


async def install(run: Any, step_id: str) -> None:
    """The passwords and objects of a release, without waiting for anything."""
    step = next(s for s in run.plan.steps if s.id == step_id)
    await write_passwords(run, step)
    for obj in run.objects(step):
        await run.create(run.contexts[step.cluster], obj)


def spoiling(kind: str, name: str, namespace: str, change: Change = lambda _: None) -> Change:
    """Leave an object out, or change it before it is created."""

    def spoil(obj: dict[str, Any]) -> dict[str, Any] | None:
        meta = obj["metadata"]
        return change(obj) if (obj["kind"], meta["name"], meta.get("namespace")) == (kind, name, namespace) else obj

    return spoil


def texts(obj: dict[str, Any], old: str, new: str) -> dict[str, Any]:
    """A workload with a word of its scripts replaced."""
    pod = obj["spec"]["template"]["spec"]
    for container in [*pod.get("initContainers", ()), *pod["containers"]]:
        container["args"] = [arg.replace(old, new) for arg in container.get("args", ())]
    return obj


async def explore(run: Any) -> None:
    """`bevel-tui ledger` shows every node of the network map, and when it published itself."""
    query = LedgerQuery(follow=False)
    items = [item async for item in follow_ledger(run.network, query, str(run.box.kubeconfig))]
    nodes = {item.node: item for item in items if isinstance(item, NodeHeight)}
    assert {name: node.role for name, node in nodes.items() if node.role} == {NOTARY: "notary"}
    assert NODE in nodes
    assert all(time.time() - (node.published or 0) < 600 for node in nodes.values())
    assert not [node for node in nodes.values() if node.problem]


# ---------------------------------------------------------------- open source


@in_virtual_time
async def test_the_whole_network(open_plan_runner: Any) -> None:
    async with open_plan_runner(TWO) as run:
        await run.run()
        own = await secret(run, EAST, "supplychain-certs", NS)
        root = own["rootcacert"]
        assert find_root_certificate(own["rootcakeystore"]) == root
        assert x509.load_pem_x509_certificate(root).subject.rfc4514_string().startswith("C=US,L=New York,O=DLT,OU=DLT")
        for what in ("doorman", "nms"):
            served = (await secret(run, EAST, f"{what}-tls-certs", NS))["tls.crt"]
            assert list(read_dns_names(served)) == [f"supplychain-{what}.east.example.test"]
            left = x509.load_pem_x509_certificate(served).not_valid_after_utc - datetime.now(UTC)
            assert left > timedelta(days=1000), "not the 30 days of the chart"
            # what was handed on is the certificate, without its key
            assert await secret(run, WEST, f"{what}-tls-certs", MAKER) == {"tls.crt": served}
        node = await secret(run, WEST, f"{NODE}-certs", MAKER)
        assert find_root_certificate(node["network-map-truststore.jks"]) == root
        assert {"nodekeystore.jks", "sslkeystore.jks", "truststore.jks", "node.crt", "node.key"} < set(node)
        found = zone(run, EAST, NS)
        assert found.notaries == {SERVICE_NAME}
        assert found.nodes[MAKER_NAME] == (f"{NODE}.{MAKER}:10002", f"{NODE}.west.example.test:15010")
        assert len(found.nodes) == len(found.identities) == 3
        await run.logged(EAST, f"corda-node-{NOTARY}", "Registered notary with Networkmap successfully")
        await explore(run)


@in_virtual_time
async def test_notary_restarts_once_with_the_new_network_parameters(open_plan_runner: Any) -> None:
    """They name the notary itself, which registers after its start."""
    async with open_plan_runner(ONE) as run:
        await run.run()
        view = run.view(MAIN)

        def status(release: str) -> dict[str, Any]:
            pod = view.get("Pod", NS if release == NOTARY else MAKER, f"corda-node-{release}-0")
            return next(c for c in pod["status"]["containerStatuses"] if c["name"] == "node")

        restarted = await run.box.until(
            run.contexts[MAIN], ("Pod",), lambda: (found := status(NOTARY))["restartCount"] and found["ready"] and found
        )
        assert restarted["lastState"]["terminated"]["exitCode"] == 1
        await run.box.world.clock.sleep(3 * CACHE_SECONDS)
        assert status(NOTARY)["restartCount"] == 1
        assert status(NODE)["restartCount"] == 0, "it started after the notary was registered"

        # without a gateway, the second address that the chart advertises is the node's own too
        local = f"{NODE}.{MAKER}"
        assert zone(run, MAIN, NS).nodes[MAKER_NAME] == (f"{local}:10002", f"{local}.svc.cluster.local:10002")


@pytest.mark.parametrize(
    ("kind", "name", "pod"),
    [
        ("ConfigMap", "openssl-conf", "corda-network-service-supplychain-pre-install-hook"),
        ("ConfigMap", "bevel-vault-script", "corda-network-service-supplychain-pre-install-hook"),
    ],
)
@in_virtual_time
async def test_services_need_what_the_first_release_brings(
    open_plan_runner: Any, kind: str, name: str, pod: str
) -> None:
    async with open_plan_runner(ONE) as run:
        run.intercept = spoiling(kind, name, NS)
        await run.run(until=f"{MAIN}/{NS}/init")
        await install(run, f"{MAIN}/{NS}/supplychain")
        await run.box.event(run.contexts[MAIN], pod, f'configmap "{name}" not found')


@in_virtual_time
async def test_a_node_mounts_the_login_for_applications_even_without_any(open_plan_runner: Any) -> None:
    async with open_plan_runner(ONE) as run:
        run.intercept = spoiling("Secret", "maven-secrets", MAKER)
        await run.run(until=f"{MAIN}/{NS}/{NOTARY}")
        await run.run(until=f"{MAIN}/{MAKER}/init")
        await install(run, f"{MAIN}/{MAKER}/{NODE}")
        await run.box.event(run.contexts[MAIN], f"corda-node-{NODE}", 'secret "maven-secrets" not found')


@in_virtual_time
async def test_a_node_waits_until_the_network_map_answers(open_plan_runner: Any, without_object: Any) -> None:
    async with open_plan_runner(ONE) as run:
        for step in (f"{NS}/supplychain", f"{MAKER}/init", f"{MAKER}/secret/maven-secrets"):
            await run.run(until=f"{MAIN}/{step}")
        async with without_object(run, MAIN, "Service", "supplychain-nms", NS):
            installed = asyncio.create_task(install_with_hook(run, f"{MAIN}/{MAKER}/{NODE}"))
            await run.logged(MAIN, f"corda-node-{NODE}-pre-install-hook", "wget: no such host")
        await installed
        await run.logged(MAIN, f"corda-node-{NODE}-0", "Initial Registration Complete")
        assert (await secret(run, MAIN, f"{NODE}-certs", MAKER))["network-map-truststore.jks"]


@in_virtual_time
async def test_bevels_own_hook_leaves_a_node_that_never_starts(open_plan_runner: Any, without_object: Any) -> None:
    """It does not look whether its download came, and a registration that fails ends as a success."""

    def unpatched(obj: dict[str, Any]) -> dict[str, Any]:
        text = json.dumps(obj).replace("until wget", "wget").replace("sslkeystore.jks ] || exit 1", "")
        return dict(json.loads(text))

    async with open_plan_runner(ONE) as run:
        for step in (f"{NS}/supplychain", f"{MAKER}/init", f"{MAKER}/secret/maven-secrets"):
            await run.run(until=f"{MAIN}/{step}")
        async with without_object(run, MAIN, "Service", "supplychain-nms", NS):
            await install_with_hook(run, f"{MAIN}/{MAKER}/{NODE}", unpatched)
            await run.logged(MAIN, f"corda-node-{NODE}-0", "Initial Registration Complete")
        await run.logged(MAIN, f"corda-node-{NODE}-0", "Identity certificate not found")
        assert (await secret(run, MAIN, f"{NODE}-certs", MAKER))["network-map-truststore.jks"] == b""


async def install_with_hook(run: Any, step_id: str, change: Callable[[Any], Any] = lambda obj: obj) -> None:
    """As Helm does: what is no hook comes when the hook's Job is done."""
    step = next(s for s in run.plan.steps if s.id == step_id)
    await write_passwords(run, step)
    objects = [change(obj) for obj in run.objects(step)]
    hooks = [o for o in objects if o["metadata"].get("annotations", {}).get("helm.sh/hook") == "pre-install"]
    for obj in hooks:
        await run.create(run.contexts[step.cluster], obj)
        await run.ready(step.cluster, obj)
    for obj in objects:
        if obj not in hooks and "helm.sh/hook" not in obj["metadata"].get("annotations", {}):
            await run.create(run.contexts[step.cluster], obj)


@pytest.mark.parametrize(
    ("service", "words"),
    [
        ("supplychain-doorman", "Unable to contact node registration service: no such host"),
        (f"{NODE}-db", "no DB up and running. Giving up!"),
    ],
)
@in_virtual_time
async def test_a_node_needs_doorman_and_database(open_plan_runner: Any, service: str, words: str) -> None:
    async with open_plan_runner(ONE) as run:
        await run.run(until=f"{MAIN}/{NS}/supplychain")
        await run.run(until=f"{MAIN}/{MAKER}/init")
        await run.run(until=f"{MAIN}/{MAKER}/secret/maven-secrets")
        if service.endswith("-db"):
            run.intercept = spoiling("Service", service, MAKER)
        else:
            await run.box.clients[run.contexts[MAIN]].delete(object_ref("Service", NS, service))
        await install_with_hook(run, f"{MAIN}/{MAKER}/{NODE}")
        await run.logged(MAIN, f"corda-node-{NODE}-0", words)


@in_virtual_time
async def test_two_nodes_of_one_name(open_plan_runner: Any) -> None:
    """the doorman gives a name once."""
    async with open_plan_runner(ONE) as run:
        await run.run(until=f"{MAIN}/{MAKER}/{NODE}")
        await run.run(until=f"{MAIN}/carrier-ns/init")
        await run.run(until=f"{MAIN}/carrier-ns/secret/maven-secrets")
        carrier = "O=Carrier,L=51.50/-0.13/London,C=GB"
        run.intercept = spoiling(
            "StatefulSet", "corda-node-node-carrier-1", "carrier-ns", lambda o: texts(o, carrier, MAKER_NAME)
        )
        await install_with_hook(run, f"{MAIN}/carrier-ns/node-carrier-1")
        await run.logged(
            MAIN, "corda-node-node-carrier-1-0", f"has been rejected: The legal name {MAKER_NAME} is taken"
        )


@in_virtual_time
async def test_a_legal_name_that_corda_refuses(open_plan_runner: Any) -> None:
    """the node does not read past it in node.conf."""
    async with open_plan_runner(ONE) as run:
        await run.run(until=f"{MAIN}/{NS}/supplychain")
        await run.run(until=f"{MAIN}/{MAKER}/init")
        await run.run(until=f"{MAIN}/{MAKER}/secret/maven-secrets")
        run.intercept = spoiling(
            "StatefulSet", f"corda-node-{NODE}", MAKER, lambda o: texts(o, MAKER_NAME, "O=Manufacturer,L=#1,C=CH")
        )
        await install_with_hook(run, f"{MAIN}/{MAKER}/{NODE}")
        await run.logged(MAIN, f"corda-node-{NODE}-0", 'for path: "myLegalName": value does not comply')


@in_virtual_time
async def test_a_notary_repeats_a_failed_registration(open_plan_runner: Any) -> None:
    async with open_plan_runner(ONE) as run:
        run.intercept = spoiling(
            "StatefulSet",
            f"corda-node-{NOTARY}",
            NS,
            lambda o: texts(o, f"url=http://supplychain-nms.{NS}", f"url=http://late-nms.{NS}"),
        )
        installed = asyncio.create_task(run.run(until=f"{MAIN}/{NS}/{NOTARY}"))
        await run.logged(MAIN, f"corda-node-{NOTARY}-0", "Response from NMS is not ok")
        assert not installed.done()
        service = await run.box.get(run.contexts[MAIN], "Service", "supplychain-nms", NS)
        spec = {key: service["spec"][key] for key in ("selector", "ports")}
        await run.create(
            run.contexts[MAIN], {**service, "metadata": {"name": "late-nms", "namespace": NS}, "spec": spec}
        )
        await installed
        assert zone(run, MAIN, NS).notaries == {SERVICE_NAME}


@in_virtual_time
async def test_a_node_starts_only_with_a_network_map(open_plan_runner: Any) -> None:
    async with open_plan_runner(ONE) as run:
        await run.run(until=f"{MAIN}/{MAKER}/{NODE}")
        client = run.box.clients[run.contexts[MAIN]]
        await client.delete(object_ref("Service", NS, "supplychain-nms"))
        await client.delete(object_ref("Pod", MAKER, f"corda-node-{NODE}-0"))
        await run.logged(MAIN, f"corda-node-{NODE}-0", "Initial Registration already complete")
        await run.logged(MAIN, f"corda-node-{NODE}-0", "compatibility zone wasn't configured/isn't reachable")


@in_virtual_time
async def test_a_certificate_that_was_not_handed_on(open_plan_runner: Any) -> None:
    """Java trusts only what it is told to."""
    async with open_plan_runner(TWO) as run:
        await run.run(until=f"{EAST}/{NS}/{NOTARY}")
        await run.run(until="handoff/doorman/supplychain->manufacturer")
        await run.run(until="handoff/nms/supplychain->manufacturer")
        other, _ = self_signed("supplychain-doorman.east.example.test", ["supplychain-doorman.east.example.test"])
        run.files[f"{WEST}/{MAKER}/init", "files/doorman.crt"] = base64.b64encode(other).decode()
        await run.run(until=f"{WEST}/{MAKER}/init")
        await run.run(until=f"{WEST}/{MAKER}/secret/maven-secrets")
        await run.run(until=f"{WEST}/crds")
        await install_with_hook(run, f"{WEST}/{MAKER}/{NODE}")
        await run.logged(WEST, f"corda-node-{NODE}-0", "PKIX path building failed: self-signed certificate")


@in_virtual_time
async def test_a_node_waits_for_the_certificates_themselves(open_plan_runner: Any) -> None:
    async with open_plan_runner(TWO) as run:
        run.intercept = spoiling("Secret", "nms-tls-certs", MAKER)
        await run.run(until=f"{EAST}/{NS}/{NOTARY}")
        await run.run(until=f"{WEST}/{MAKER}/init")
        await run.run(until=f"{WEST}/{MAKER}/secret/maven-secrets")
        await run.run(until=f"{WEST}/crds")
        await install_with_hook(run, f"{WEST}/{MAKER}/{NODE}")
        await run.box.event(run.contexts[WEST], f"corda-node-{NODE}-0", 'secret "nms-tls-certs" not found')


# ---------------------------------------------------------------- Enterprise


@in_virtual_time
async def test_the_whole_enterprise_network(open_plan_runner: Any) -> None:
    async with open_plan_runner(ENTERPRISE_TWO) as run:
        await run.run()
        own = await secret(run, EAST, "cenm-certs", ENT)
        assert len(own) == 12
        # the network's root goes to the others, and nothing else of it
        handed = await secret(run, WEST, "cenm-certs", MAKER_ENT)
        assert handed == {"network-root-truststore.jks": own["network-root-truststore.jks"]}
        for what in ("doorman", "nms"):
            served = await secret(run, EAST, f"{what}-tls-certs", ENT)
            assert list(read_dns_names(served["tls.crt"])) == [f"cenm-{what}.east.example.test"]
            assert await secret(run, WEST, f"{what}-tls-certs", MAKER_ENT) == {"tls.crt": served["tls.crt"]}
        assert set(await secret(run, WEST, f"{NODE}-certs", MAKER_ENT)) == {
            "nodekeystore.jks", "sslkeystore.jks", "truststore.jks",
        }  # fmt: skip
        found = zone(run, EAST, ENT)
        assert found.notaries == {NOTARY_NAME}
        # each advertises its own port at its gateway, not the 443 of the chart
        assert found.nodes[NOTARY_NAME][1] == f"{NOTARY}.east.example.test:15010"
        assert found.nodes[MAKER_NAME][1] == f"{NODE}.west.example.test:15010"
        info = await secret(run, EAST, "notary-info", ENT)
        assert sorted(key.split("-")[0] for key in info) == ["isValidating_nodeInfo", "nodeInfo"]
        await explore(run)


@in_virtual_time
async def test_keys_need_the_first_release(open_plan_runner: Any) -> None:
    async with open_plan_runner(ENTERPRISE) as run:
        run.intercept = spoiling("ConfigMap", "openssl-conf", ENT)
        await run.run(until=f"{MAIN}/{ENT}/init")
        await install(run, f"{MAIN}/{ENT}/cenm")
        await run.box.event(run.contexts[MAIN], "cenm-pre-install-hook", 'configmap "openssl-conf" not found')
        await run.box.event(run.contexts[MAIN], "auth-cenm-0", 'secret "cenm-certs" not found')


@pytest.mark.parametrize(
    ("kind", "name", "pod", "words"),
    [
        ("Job", "gateway-cenm-job", "idman-cenm-0", f"Trying to login to gateway.{ENT}:8080 ..."),
        ("Service", "gateway", "signer-cenm-0", f"Trying to login to gateway.{ENT}:8080 ..."),
        ("Service", "auth", "gateway-cenm-0", f"Connect to auth.{ENT} port 8081 (tcp) failed: Connection refused"),
        ("Service", "zone", "idman-cenm-0", "EXIT_CODE=1"),
    ],
)
@in_virtual_time
async def test_services_wait_for_each_other(open_plan_runner: Any, kind: str, name: str, pod: str, words: str) -> None:
    """loops without end, told from their logs alone."""
    async with open_plan_runner(ENTERPRISE) as run:
        run.intercept = spoiling(kind, name, ENT)
        await run.run(until=f"{MAIN}/{ENT}/init")
        await install(run, f"{MAIN}/{ENT}/cenm")
        await run.logged(MAIN, pod, words)
        phase = run.view(MAIN).get("Pod", ENT, pod)["status"]["phase"]
        assert phase == "Pending"


@in_virtual_time
async def test_a_network_map_starts_from_notaries(open_plan_runner: Any) -> None:
    """E06."""
    async with open_plan_runner(ENTERPRISE) as run:
        await run.run(until=f"{MAIN}/{ENT}/cenm")
        await install(run, f"{MAIN}/{ENT}/networkmap")
        pod = "cenm-networkmap-networkmap-0"
        await run.box.event(run.contexts[MAIN], pod, 'secret "notary-info" not found')
        meta = {"name": "notary-info", "namespace": ENT}
        await run.create(run.contexts[MAIN], {"apiVersion": "v1", "kind": "Secret", "metadata": meta})
        await run.logged(MAIN, pod, "No notaries in network-parameters-initial.conf")
        await run.logged(MAIN, pod, "Going to sleep for requested 120 seconds")


@in_virtual_time
async def test_a_node_registers_again_and_again(open_plan_runner: Any, without_object: Any) -> None:
    async with open_plan_runner(ENTERPRISE) as run:
        await run.run(until=f"{MAIN}/{ENT}/cenm")
        pod = f"enterprise-node-{NOTARY}-0"
        async with without_object(run, MAIN, "Service", "idman", ENT):
            await install(run, f"{MAIN}/{ENT}/{NOTARY}")
            await run.logged(MAIN, pod, "Unable to contact node registration service: no such host")
            await run.logged(MAIN, pod, "Initial registration exit code: 1")
        await run.logged(MAIN, pod, "Initial registration exit code: 0")


def other_root(obj: dict[str, Any]) -> dict[str, Any]:
    store = key_store(create_authority(make_subject("", "Another Root CA"), ())[0])
    return {**obj, "data": {"network-root-truststore.jks": base64.b64encode(store).decode()}}


@pytest.mark.parametrize(
    ("name", "change", "words"),
    [
        ("doorman-tls-certs", lambda _: None, 'event:secret "doorman-tls-certs" not found'),
        ("cenm-certs", other_root, "does not match the expected Root CA"),
        ("cenm-certs", lambda o: {**o, "data": {}}, "the network root trust store is empty or no key store"),
    ],
)
@in_virtual_time
async def test_what_is_handed_on_is_needed(open_plan_runner: Any, name: str, change: Change, words: str) -> None:
    """E08."""
    async with open_plan_runner(ENTERPRISE_TWO) as run:
        run.intercept = spoiling("Secret", name, MAKER_ENT, change)
        await run.run(until=f"{EAST}/{ENT}/networkmap")
        needs = next(s for s in run.plan.steps if s.id == f"{WEST}/{MAKER_ENT}/{NODE}").needs
        for need in needs:
            await run.run(until=need)
        await install(run, f"{WEST}/{MAKER_ENT}/{NODE}")
        pod = f"enterprise-node-{NODE}-0"
        if words.startswith("event:"):
            await run.box.event(run.contexts[WEST], pod, words.removeprefix("event:"))
        else:
            await run.logged(WEST, pod, words)


@in_virtual_time
async def test_an_enterprise_node_starts_only_with_a_network_map(open_plan_runner: Any) -> None:
    """A notary's first start comes before it; a node's does not."""
    async with open_plan_runner(ENTERPRISE) as run:
        await run.run(until=f"{MAIN}/{ENT}/{NOTARY}")
        words = "compatibility zone wasn't configured/isn't reachable"
        assert words in run.log(MAIN, f"enterprise-node-{NOTARY}-0")
        await run.run(until=f"{MAIN}/{MAKER_ENT}/init")
        for what in run.plan.steps:
            if what.id.startswith("handoff/"):
                await run.run(until=what.id)
        await install(run, f"{MAIN}/{MAKER_ENT}/{NODE}")
        await run.logged(MAIN, f"enterprise-node-{NODE}-0", words)

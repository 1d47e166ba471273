"""Simulates the containers of Corda Enterprise: the nodes, and the network manager's PKI, setup and network map."""

from __future__ import annotations

import json
import re
import time

from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledger_certificates import create_authority, issue_certificate, make_subject
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.corda.programs import NODE_CONF, node_info, publish, register
from bevel_tui.sandbox.ledgers.corda.services import Zones, key_store
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext, find_file
from bevel_tui.sandbox.workloads.service_backends import Unreachable

CERTS = "cenm-certs"
#: Seconds between retries. The scripts retry indefinitely.
_RETRY_SECONDS = 5.0
_STORES = ("nodekeystore.jks", "sslkeystore.jks", "truststore.jks")
_SSL = ("auth", "identity-manager", "network-map", "root", "signer")


async def create_pki(context: PodContext) -> None:
    """Simulate the hook that stores all of the network manager's keys in one Secret, unless that Secret exists."""
    await vault_token(context)
    if not context.files.get("/home/openssl.conf"):
        raise context.fail("Can't open /home/openssl.conf for reading, No such file or directory")
    if await context.read("Secret", CERTS) is not None:
        return
    context.log(f"Creating certificates for {context.release} ...")
    match = re.search(r'subject = "(CN=DLT Root CA[^"]*)"', context.args)
    root, root_key = create_authority(make_subject(match.group(1) if match else "", "DLT Root CA"), ())
    manager, _ = issue_certificate(make_subject("", "Identity Manager Service Certificate"), (), root, root_key)
    network_map, _ = issue_certificate(make_subject("", "Network Map Service Certificate"), (), root, root_key)
    ssl_root, _ = create_authority(make_subject("", "SSL Root CA"), ())
    stores = {
        **{f"corda-ssl-{part}-keys.jks": key_store(ssl_root, name=part) for part in _SSL},
        "corda-ssl-trust-store.jks": key_store(ssl_root),
        "network-root-truststore.jks": key_store(root),
        "identity-manager-key-store.jks": key_store(manager, name="identity-manager"),
        "network-map-key-store.jks": key_store(network_map, name="network-map"),
    }
    for part in ("tls", "root", "subordinate"):
        stores[f"{part}.crl"] = f"simulated list of the {part}'s revoked certificates\n".encode()
    await context.write("Secret", CERTS, stores)
    context.log("Completed ...")


# ---------------------------------------------------------------- network manager setup


async def wait_for_port(context: PodContext) -> None:
    """Simulate the init-check-* containers, which wait indefinitely for a port to open."""
    host, port = context.search(r"nc -w 5 -vz (\S+) (\d+)", "no port in the script").groups()
    while context.find_component(f"{host}:{port}") is None:
        await context.log_and_flush(f"Connect to {host} port {port} (tcp) failed: Connection refused")
        await context.world.clock.sleep(1.0)
    context.log(f"Connection {host} port {port} successful")


async def create_users(context: PodContext) -> None:
    """Simulate setupAuth.sh, which creates users, groups and roles through the gateway.

    The script retries the login until it gets a token.
    """
    match = context.search(r"setupAuth\.sh (\S+) (\d+)", "no gateway in the script")
    while context.find_component(f"{match[1]}:{match[2]}") is None:
        await context.log_and_flush("curl: (7) Failed to connect: Connection refused")
        await context.world.clock.sleep(_RETRY_SECONDS)
    context.log("========================= Creating users =========================")
    context.log("========================= Assigning roles to groups =========================")


def _has_users(context: PodContext) -> bool:
    """Return whether the gateway's Job has created the users that other services need."""
    return any(
        job.name.startswith("gateway-") and job.status.flag("succeeded")
        for job in context.site.view.read_all("Job", context.namespace)
    )


async def login(context: PodContext) -> None:
    """Simulate getZoneToken.sh, which retries the gateway login indefinitely and then registers with the zone."""
    script = find_file(context.files, "/getZoneToken.sh").decode()
    match = re.search(r"Trying to login to ([A-Za-z0-9.-]+):(\d+)", script)
    if match is None:
        raise context.fail("bin/getZoneToken.sh: No such file or directory")
    while True:
        context.log(f"Trying to login to {match[1]}:{match[2]} ...")
        if context.find_component(f"{match[1]}:{match[2]}") is not None and _has_users(context):
            break
        await context.log_and_flush("EXIT_CODE=1")
        await context.world.clock.sleep(_RETRY_SECONDS)
    while context.find_component(f"zone.{context.namespace}:12345") is None:
        await context.log_and_flush("EXIT_CODE=1")
        await context.world.clock.sleep(_RETRY_SECONDS)
    context.log("EXIT_CODE=0")


async def create_subzone(context: PodContext) -> None:
    """Simulate init-networkmap, which builds the network parameters from the notaries' data and creates a subzone.

    The container keeps running so that users can inspect it.
    """
    if not any("/nodeInfo" in path for path in context.files):
        raise context.fail("cat: 'isValidating_nodeInfo*': No such file or directory")
    await login(context)


async def start_network_map(context: PodContext) -> None:
    """Simulate the startup of the network map.

    Its initial network parameters list the notaries, whose identities it requests from the identity manager.
    """
    infos = {
        path.rpartition("/")[2]: json.loads(data)
        for path, data in context.files.items()
        if path.rpartition("/")[2].startswith("nodeInfo-")
    }
    zone = context.world.ledger(Zones).of(context.site.name, context.namespace)
    problem = None
    if not infos:
        problem = "No notaries in network-parameters-initial.conf"
    elif not context.files.get("/certs/network-root-truststore.jks"):
        problem = "network-root-truststore.jks: No such file or directory"
    elif context.find_component(f"idman.{context.namespace}:5052") is None:
        problem = f"Connection to idman.{context.namespace}:5052 refused"
    if problem:
        raise context.fail(
            f"{problem}\nNetwork Map failed - exit code: 1 (error)\n"
            "Going to sleep for requested 120 seconds to let you login and investigate."
        )
    for info in infos.values():
        if info["legalName"] in zone.identities:
            zone.notaries.add(info["legalName"])
            zone.nodes[info["legalName"]] = tuple(info["addresses"])
            zone.published[info["legalName"]] = int(time.time() * 1000)


# ---------------------------------------------------------------- nodes


def _get_temporary_key(context: PodContext) -> str:
    """Return an ID for a node's key that has not been saved in a Secret yet.

    The pod's UID is used, because until then the real key only exists in a volume that is deleted with the pod.
    """
    return str(context.pod["metadata"]["uid"])


async def run_registration(context: PodContext) -> None:
    """Simulate init-registration, which retries indefinitely unless keystores from an earlier registration exist.

    The identity manager rejects a legal name that is already registered with a different key [docs.r3.com: network
    permissioning, `myLegalName`].
    """
    # This container has no API token. In a real pod, init-certs copies the Secret to a shared volume.
    stored = await context.site.client.get(ObjectRef("v1", "Secret", f"{context.release}-certs", context.namespace))
    if set(_STORES) <= KubeObject(stored).data.keys():
        context.log("Node: already registered to Identity Manager - skipping initial registration.")
        return
    truststore = context.files.get("/certs/network-root-truststore.jks", b"")
    while True:
        context.log("Node: running initial registration ...")
        try:
            await register(context, truststore, key=_get_temporary_key(context))
        except Unreachable as error:
            await context.log_and_flush(f"{error}\nInitial registration exit code: 1")
            await context.world.clock.sleep(_RETRY_SECONDS * 2)
            continue
        context.log("Initial registration exit code: 0")
        return


async def store_certificates(context: PodContext) -> None:
    """Simulate store-certs, which writes the node's keystores to a Secret and adds a notary to notary-info."""
    await vault_token(context)
    name = f"{context.release}-certs"
    stores = {store: key_store(name=f"{name}{store}{_get_temporary_key(context)}") for store in _STORES}
    await context.write_missing("Secret", name, stores)
    if re.search(r"^\s*safeWriteNotaryNodeInfo notary ", context.args, re.MULTILINE):
        await _write_notary_info(context)
    context.log("Completed ...")


async def _write_notary_info(context: PodContext) -> None:
    conf = _read_node_conf(context)
    legal_name = re.search(r'myLegalName\s*:\s*"([^"]*)"', conf)
    addresses = re.findall(r'(?:p2pAddress|additionalP2PAddresses):\s*\[?"([^"]*)"', conf)
    validating = re.search(r"^\s*validating=(\w+)", context.args, re.MULTILINE)
    name = legal_name.group(1) if legal_name else ""
    file = node_info(name)
    data = {
        file: json.dumps({"legalName": name, "addresses": addresses}).encode(),
        f"isValidating_{file}": (validating.group(1) if validating else "true").encode(),
    }
    if await context.read("Secret", "notary-info") is None:
        await context.write("Secret", "notary-info", data)
    else:
        await context.merge("Secret", "notary-info", data)


def _read_node_conf(context: PodContext) -> str:
    """Return node.conf, which a real node writes to a volume that it shares with this container."""
    for volume in context.pod["spec"].get("volumes") or ():
        if volume["name"] == "node-conf":
            configmap = context.site.view.read("ConfigMap", context.namespace, volume["configMap"]["name"])
            return configmap.data.get("node.conf", "")
    return ""


async def start_node(context: PodContext) -> None:
    """Simulate the startup of a node.

    A notary starts before the network map exists, so it exits and restarts until the network map responds.
    """
    try:
        await publish(context)
    except ContainerFailed as error:
        if "notary {" not in context.text(NODE_CONF):
            raise
        # The container keeps running in the meantime, and the chart has no other checks.
        for line in error.message.splitlines():
            context.log(line)


#: Simulated containers, keyed by the names used in the charts' pod tables.
CONTAINERS = {
    "cenm-pki": create_pki,
    "wait-for-port": wait_for_port,
    "cenm-users": create_users,
    "cenm-login": login,
    "cenm-subzone": create_subzone,
    "cenm-networkmap": start_network_map,
    "enterprise-registration": run_registration,
    "enterprise-store": store_certificates,
    "enterprise-node": start_node,
}

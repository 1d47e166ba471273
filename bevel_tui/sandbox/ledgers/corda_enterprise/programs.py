"""The simulation of Corda Enterprise: the network manager's keys, configuration and network map, and the nodes."""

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
#: seconds between two attempts of the scripts, which never give up
_PAUSE = 5.0
_STORES = ("nodekeystore.jks", "sslkeystore.jks", "truststore.jks")
_SSL = ("auth", "identity-manager", "network-map", "root", "signer")


async def pki(context: PodContext) -> None:
    """The hook that creates all keys of the network manager in one Secret. Existing keys are kept."""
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


# ---------------------------------------------------------------- set-up of the network manager


async def wait_for_port(context: PodContext) -> None:
    """init-check-*: wait for a port without a timeout."""
    host, port = context.search(r"nc -w 5 -vz (\S+) (\d+)", "no port in the script").groups()
    while context.find_component(f"{host}:{port}") is None:
        await context.log_and_flush(f"Connect to {host} port {port} (tcp) failed: Connection refused")
        await context.world.clock.sleep(1.0)
    context.log(f"Connection {host} port {port} successful")


async def users(context: PodContext) -> None:
    """setupAuth.sh: create users, groups and roles through the gateway. It repeats the login until it gets a token."""
    match = context.search(r"setupAuth\.sh (\S+) (\d+)", "no gateway in the script")
    while context.find_component(f"{match[1]}:{match[2]}") is None:
        await context.log_and_flush("curl: (7) Failed to connect: Connection refused")
        await context.world.clock.sleep(_PAUSE)
    context.log("========================= Creating users =========================")
    context.log("========================= Assigning roles to groups =========================")


def _users_made(context: PodContext) -> bool:
    """Whether the gateway's Job has created the users that other services need."""
    return any(
        job.name.startswith("gateway-") and job.status.flag("succeeded")
        for job in context.site.view.read_all("Job", context.namespace)
    )


async def login(context: PodContext) -> None:
    """getZoneToken.sh: log in at the gateway, with retries and without a timeout, then register at the zone."""
    script = find_file(context.files, "/getZoneToken.sh").decode()
    match = re.search(r"Trying to login to ([A-Za-z0-9.-]+):(\d+)", script)
    if match is None:
        raise context.fail("bin/getZoneToken.sh: No such file or directory")
    while True:
        context.log(f"Trying to login to {match[1]}:{match[2]} ...")
        if context.find_component(f"{match[1]}:{match[2]}") is not None and _users_made(context):
            break
        await context.log_and_flush("EXIT_CODE=1")
        await context.world.clock.sleep(_PAUSE)
    while context.find_component(f"zone.{context.namespace}:12345") is None:
        await context.log_and_flush("EXIT_CODE=1")
        await context.world.clock.sleep(_PAUSE)
    context.log("EXIT_CODE=0")


async def subzone(context: PodContext) -> None:
    """init-networkmap: create the network's parameters from the notaries' data, then a subzone. The container keeps
    running, so that users can look into it."""
    if not any("/nodeInfo" in path for path in context.files):
        raise context.fail("cat: 'isValidating_nodeInfo*': No such file or directory")
    await login(context)


async def network_map(context: PodContext) -> None:
    """The network map. Its first parameters contain the notaries, whose identities it requests from the identity
    manager."""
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


def _pod_key(context: PodContext) -> str:
    """The node's key before it is in a Secret. It lies in a volume that ends with the pod."""
    return str(context.pod["metadata"]["uid"])


async def registration(context: PodContext) -> None:
    """init-registration: register, with retries and without a timeout. The stores of an earlier registration are
    reused.

    The identity manager rejects a known legal name with another key [docs.r3.com: network permissioning, `myLegalName`].
    """
    # this container has no token: init-certs has copied the Secret into their common volume
    stored = await context.site.client.get(ObjectRef("v1", "Secret", f"{context.release}-certs", context.namespace))
    if set(_STORES) <= KubeObject(stored).data.keys():
        context.log("Node: already registered to Identity Manager - skipping initial registration.")
        return
    truststore = context.files.get("/certs/network-root-truststore.jks", b"")
    while True:
        context.log("Node: running initial registration ...")
        try:
            await register(context, truststore, key=_pod_key(context))
        except Unreachable as error:
            await context.log_and_flush(f"{error}\nInitial registration exit code: 1")
            await context.world.clock.sleep(_PAUSE * 2)
            continue
        context.log("Initial registration exit code: 0")
        return


async def store(context: PodContext) -> None:
    """store-certs: write the node's stores into a Secret. A notary also adds itself to notary-info."""
    await vault_token(context)
    name = f"{context.release}-certs"
    stores = {store: key_store(name=f"{name}{store}{_pod_key(context)}") for store in _STORES}
    await context.write_missing("Secret", name, stores)
    if re.search(r"^\s*safeWriteNotaryNodeInfo notary ", context.args, re.MULTILINE):
        await _notary_info(context)
    context.log("Completed ...")


async def _notary_info(context: PodContext) -> None:
    conf = _conf_of(context)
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


def _conf_of(context: PodContext) -> str:
    """The node's configuration, which the node wrote into the volume that this container reads."""
    for volume in context.pod["spec"].get("volumes") or ():
        if volume["name"] == "node-conf":
            configmap = context.site.view.read("ConfigMap", context.namespace, volume["configMap"]["name"])
            return configmap.data.get("node.conf", "")
    return ""


async def node(context: PodContext) -> None:
    """The node. A notary starts before the network map exists, so it exits and is restarted until the map answers."""
    try:
        await publish(context)
    except ContainerFailed as error:
        if "notary {" not in context.text(NODE_CONF):
            raise
        # the container runs meanwhile; the chart has no further checks
        for line in error.message.splitlines():
            context.log(line)


#: by the names in the charts' tables of pods
CONTAINERS = {
    "cenm-pki": pki,
    "wait-for-port": wait_for_port,
    "cenm-users": users,
    "cenm-login": login,
    "cenm-subzone": subzone,
    "cenm-networkmap": network_map,
    "enterprise-registration": registration,
    "enterprise-store": store,
    "enterprise-node": node,
}

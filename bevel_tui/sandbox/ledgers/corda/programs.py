"""Simulates the containers of open-source Corda: key and certificate generation, registration and node startup.

Simulated keystores are not in Java's format. They contain real certificates but no private keys, because no later step
reads the keys.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
from datetime import UTC, datetime
from string import Template

from cryptography import x509

from bevel_tui.platforms.corda.rules import find_name_problem
from bevel_tui.sandbox.ledger_certificates import (
    create_authority,
    create_signing_certificate,
    issue_certificate,
    make_subject,
    signed_by,
)
from bevel_tui.sandbox.ledgers.common import jobs
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.corda.services import Zones, find_root_certificate, key_store
from bevel_tui.sandbox.workloads.fake_containers import PodContext, request
from bevel_tui.sandbox.workloads.service_backends import Unreachable, resolve_in_cluster

NODE_CONF = "/opt/corda/etc/node.conf"
#: The default validity of ``openssl req -x509``, in days.
DAYS = 30
#: The validity of the network services' database certificates and of a node's initial certificate, in days.
_YEAR_DAYS = 365
_MAX_ATTEMPTS = 10
_RETRY_SECONDS = 5.0
#: Seconds between the registration attempts of a patched notary.
_NOTARY_RETRY_SECONDS = 10.0
#: How often the patched hook retries the truststore download, and the seconds between retries.
_DOWNLOAD_RETRIES = 59
_DOWNLOAD_RETRY_SECONDS = 5.0


def read_certificate_subject(context: PodContext, file: str) -> str:
    """Return the ``-subj`` option of the command that creates the certificate `file`."""
    for line in context.args.splitlines():
        match = re.search(r"-subj '([^']*)'", line)
        if match and re.search(rf"-out {re.escape(file)}(?:\s|$)", line):
            return match.group(1)
    raise context.fail(f"no command makes {file}")


def read_certificate_days(context: PodContext, file: str) -> int:
    """Return the ``-days`` option of the command that creates the certificate `file`."""
    return int(context.search(rf"-days (\d+) .*-out {re.escape(file)}(?:\s|$)", f"no command makes {file}")[1])


# ---------------------------------------------------------------- certificates for the gateway


async def tls_certs(context: PodContext) -> None:
    """Simulate corda-certs-gen, which creates a self-signed certificate for each Secret that does not exist yet."""
    await vault_token(context)
    host = context.env.get("EXTERNAL_URL", "")
    match = re.search(r"openssl req -x509 -days (\d+)", context.args)
    days = int(match.group(1)) if match else DAYS
    names = {"ambassador": [host, *re.findall(r"DNS\.[23] = ([A-Za-z0-9.-]+)", context.args)]}
    first, _, suffix = host.partition(".")
    for service_name in ("doorman", "nms"):
        names[service_name] = [f"{first}-{service_name}.{suffix}"]
    secret_files = re.findall(
        r"kubectl create secret tls --namespace \S+ (\S+)[\s\\]+--cert=\S*?(\w+)\.crt", context.args
    )
    for secret, file in secret_files:
        for name in names[file]:
            if len(name) > 64:  # openssl rejects longer common names.
                raise context.fail(
                    f'string too long:maxsize=64\nerror: open {file}.crt: no such file or directory: "{name}"'
                )
        if await context.read("Secret", secret) is None:
            certificate, key = create_signing_certificate(names[file], days, context.world.certificate_age)
            await context.write_certificate(secret, certificate, key)
    context.log("Done creating certificates, now store as secrets in k8s")


# ---------------------------------------------------------------- network service


async def create_network_keys(context: PodContext) -> None:
    """Simulate the network service's hook, which creates the root, doorman, network map and database certificates."""
    await vault_token(context)
    if not context.files.get("/home/openssl.conf"):
        raise context.fail("Can't open /home/openssl.conf for reading, No such file or directory")
    secret = f"{context.release}-certs"
    if await context.read("Secret", secret, quiet=True) is not None:
        return
    context.log(f"Creating certificates for {context.release} ...")
    age = context.world.certificate_age
    days = read_certificate_days(context, "cordarootca.pem")
    root, root_key = create_authority(
        make_subject(read_certificate_subject(context, "cordarootca.pem")), (), days, age=age
    )
    days = read_certificate_days(context, "cordadoormanca.pem")
    doorman, _ = issue_certificate(make_subject("", "Corda Doorman CA"), (), root, root_key, days, age=age)
    days = read_certificate_days(context, "cordanetworkmap.pem")
    network_map, _ = issue_certificate(make_subject("", "Network Map"), (), root, root_key, days, age=age)
    # Assume that an older network has renewed its database certificates every year.
    name = make_subject(read_certificate_subject(context, "mongoCA.crt"))
    age = age % _YEAR_DAYS
    database_ca, database_ca_key = create_authority(name, (), _YEAR_DAYS, age=age)
    database, database_key = issue_certificate(name, (), database_ca, database_ca_key, _YEAR_DAYS, age=age)
    data = {
        "nmskeystore": key_store(network_map, name="nms"),
        "doormankeystore": key_store(doorman, name="doorman"),
        "rootcakeystore": key_store(root, name="root"),
        "rootcacert": root,
        "rootcakey": root_key,
        "mongodb.pem": base64.b64encode(database_key + database),
        "mongoCA.crt": base64.b64encode(database_ca),
    }
    await context.write("Secret", secret, data)
    context.log("Completed ...")


async def start_database(context: PodContext) -> None:
    """Simulate mongod, which fails to start with an expired certificate (mongodb/mongo: ssl_manager_openssl.cpp)."""
    certificate = base64.b64decode(context.files.get("/certs/mongodb.pem", b""))
    if certificate and x509.load_pem_x509_certificate(certificate).not_valid_after_utc < datetime.now(UTC):
        raise context.fail("The provided SSL certificate is expired or not yet valid.")


async def start_service(context: PodContext) -> None:
    """Simulate the doorman or network map, which connects to the database and verifies its certificate."""
    trust = base64.b64decode(context.files.get("/certs/mongoCA.crt", b""))
    if not context.files.get("/secret/tls.crt"):
        return
    host = f"{context.env.get('DB_URL', '')}.{context.namespace}.svc"
    for _ in range(_MAX_ATTEMPTS):
        try:
            component = resolve_in_cluster(context.world, context.site, host, 27017)
        except Unreachable:
            await context.world.clock.sleep(_RETRY_SECONDS)
            continue
        if component and component.certificate and not signed_by(base64.b64decode(component.certificate), trust):
            raise context.fail(
                "MongoSocketWriteException: PKIX path validation failed: Path does not chain with any of the trust anchors"
            )
        return
    raise context.fail("com.mongodb.MongoTimeoutException: Timed out after 30000 ms while waiting to connect")


# ---------------------------------------------------------------- nodes


async def create_node_keys(context: PodContext) -> None:
    """Simulate a node's hook, which creates its keys and downloads the root certificate from the network map.

    Bevel's script ignores wget's exit code, so a failed download leaves an empty truststore and goes unnoticed until
    registration fails. The patched script retries the download, and it replaces a Secret whose truststore is empty.
    """
    await vault_token(context)
    secret = f"{context.release}-certs"
    is_patched = "until wget" in context.args
    secret_data = await context.read("Secret", secret, quiet=True)
    if secret_data is not None and (secret_data.get("network-map-truststore.jks") or not is_patched):
        return
    if secret_data is not None:
        await context.remove("Secret", secret)
    context.log(f"Creating certificates for {context.release} ...")
    name = make_subject(read_certificate_subject(context, "node.cer"))
    certificate, key = create_authority(name, (), _YEAR_DAYS, age=context.world.certificate_age)
    url = context.search(r"wget (?:--\S+ )*(https?:\S+)", "wget: missing URL")[1]
    truststore = await _download_truststore(context, url)
    for _ in range(_DOWNLOAD_RETRIES if is_patched else 0):
        if truststore:
            break
        await context.flush()
        await context.world.clock.sleep(_DOWNLOAD_RETRY_SECONDS)
        truststore = await _download_truststore(context, url)
    if is_patched and not truststore:
        raise context.fail(f"Error: no truststore from the network map at {url}")
    stores = {"network-map-truststore.jks": truststore, "nodekeystore.jks": key_store(certificate, name="node")}
    pair = {"node.crt": base64.b64encode(certificate), "node.key": base64.b64encode(key)}
    await context.write("Secret", secret, stores | pair)
    context.log("Completed ...")


async def _download_truststore(context: PodContext, url: str) -> bytes:
    """Try once to download the truststore, and return empty bytes on failure."""
    try:
        reply = await request(context, "GET", url)
    except Unreachable as error:
        context.log(f"wget: {error}")
        return b""
    if reply.status != 200:
        context.log(f"ERROR {reply.status}: {url}")
        return b""
    return reply.body


async def db_healthcheck(context: PodContext) -> None:
    """Simulate db-healthcheck, which tries to connect to the database ten times at five-second intervals."""
    match = context.search(r"DB_NODE=([A-Za-z0-9.-]+):(\d+)", "no DB_NODE in the script")
    for attempt in range(1, _MAX_ATTEMPTS + 1):
        try:
            if resolve_in_cluster(context.world, context.site, f"{match[1]}.{context.namespace}.svc", int(match[2])):
                context.log("DB up and running!")
                return
        except Unreachable:
            context.log(f"Retry attempted {attempt} times, retrying after 5 seconds")
        await context.world.clock.sleep(_RETRY_SECONDS)
    raise context.fail(f"Retry attempted {_MAX_ATTEMPTS + 1} times, no DB up and running. Giving up!")


def read_setting(context: PodContext, name: str) -> str:
    """Return the value of a setting in node.conf.

    Corda Enterprise mounts the file. In open-source Corda, init-nodeconf writes it to a volume that all containers
    share.
    """
    text = context.text(NODE_CONF)
    for container in context.pod["spec"].get("initContainers") or ():
        if container["name"] == "init-nodeconf":
            text = "\n".join(container.get("args") or ())
    match = re.search(rf'^\s*{name}\s*[:=]\s*\[?"([^"]*)"', text, re.MULTILINE)
    return match.group(1) if match else ""


def read_trusted_certificates(context: PodContext) -> bytes | None:
    """Return the certificates that the scripts import into Java's truststore, or None for plain HTTP."""
    certificates = [context.files.get(f"/certs/{service_name}/tls.crt", b"") for service_name in ("nms", "doorman")]
    return b"\n".join(certificates) if any(certificates) else None


async def register(context: PodContext, truststore: bytes, key: str = "") -> None:
    """Register the node with a doorman or identity manager, or raise Unreachable with Corda's error message.

    Pass `key` to identify the node's key if the service accepts only one key per legal name.
    """
    url = read_setting(context, "doormanURL")
    name = read_setting(context, "myLegalName")
    problem = find_name_problem(name)
    if problem:
        raise Unreachable(
            "Error(s) while parsing node configuration:\n"
            f'\t- for path: "myLegalName": value does not comply with CordaX500Name specification ({problem})'
        )
    expected = find_root_certificate(truststore)
    if expected is None:
        raise Unreachable("java.io.EOFException: the network root trust store is empty or no key store")
    trust = read_trusted_certificates(context)
    if url.startswith("https:") and trust is None:
        raise Unreachable("Unable to contact node registration service: no trusted certificate")
    node = f"{context.site.name}/{context.namespace}/{context.release}"
    body = json.dumps({"legalName": name, "node": f"{node}/{key}" if key else node}).encode()
    try:
        reply = await request(context, "POST", f"{url}/certificate", body, trust=trust)
    except Unreachable as error:
        raise Unreachable(f"NodeRegistrationException: Unable to contact node registration service: {error}") from None
    if reply.status != 200:
        raise Unreachable(f"Certificate signing request has been rejected: {reply.text or reply.status}")
    if reply.body.strip() != expected.strip():
        raise Unreachable("The Root CA returned back from the registration process does not match the expected Root CA")


async def run_registration(context: PodContext) -> None:
    """Simulate init-registration, which registers the node unless its Secret has keystores from an earlier
    registration.

    If registration fails, Bevel's script still succeeds, whereas the patched script fails.
    """
    checks_result = "sslkeystore.jks ] || exit 1" in context.args
    existing_truststore = context.files.get("/opt/corda/certificates/truststore.jks")
    if existing_truststore or (existing_truststore is not None and not checks_result):
        context.log(f"Initial Registration already complete for {context.release} ...")
        return
    context.log("Initial registration start ...")
    truststore = context.files.get("/opt/corda/certificates/network-map-truststore.jks", b"")
    try:
        await register(context, truststore)
    except Unreachable as error:
        if checks_result:
            raise context.fail(f"{error}\nError in initial-registration") from None
        context.log(str(error))
    context.log("Initial Registration Complete")


def _digest_key(context: PodContext) -> str:
    data = context.site.view.read("Secret", context.namespace, f"{context.release}-certs").data
    return hashlib.sha256(str(data.get("node.key") or data.get("nodekeystore.jks")).encode()).hexdigest()


async def publish(context: PodContext) -> None:
    """Fetch the network parameters and publish the node to the network map, as Corda does on every start.

    Raise ContainerFailed if either request fails.
    """
    url = read_setting(context, "networkMapURL")
    name = read_setting(context, "myLegalName")
    addresses = [read_setting(context, "p2pAddress"), read_setting(context, "additionalP2PAddresses")]
    body = json.dumps({"legalName": name, "addresses": addresses, "key": _digest_key(context)}).encode()
    try:
        for method, path, sent in (("GET", "/network-map", b""), ("POST", "/network-map/publish", body)):
            reply = await request(context, method, f"{url}{path}", sent, trust=read_trusted_certificates(context))
            if reply.status != 200:
                raise Unreachable(f"Response Code {reply.status}: {reply.text}")
    except Unreachable as error:
        message = "Couldn't find network parameters file and compatibility zone wasn't configured/isn't reachable."
        raise context.fail(f"{error}\n{message}") from None


async def start_node(context: PodContext) -> None:
    """Simulate the startup of a node, which fails if the node is not registered or cannot reach the network map."""
    node = f"{context.site.name}/{context.namespace}/{context.release}"
    zones = context.world.ledger(Zones).all.values()
    # A restored node carries its registration in its keystore, so it can run in any cluster.
    key = _digest_key(context)
    zone = next((each for each in zones if node in each.identities.values() or key in each.keys.values()), None)
    if zone is None:
        raise context.fail(
            "Identity certificate not found. Please either copy your existing identity key and certificate from another "
            "node, or if you don't have one yet, fill out the config file and run corda.jar initial-registration."
        )
    context.log(
        "Database migration scripts for core and app schemas complete. There are no outstanding database changes."
    )
    await publish(context)
    started = (context.site.name, context.namespace, context.pod["metadata"]["name"], context.container)
    zone.started[started] = frozenset(zone.notaries)


async def run_logs_container(context: PodContext) -> None:
    """Simulate corda-logs, which registers a notary with the network map.

    The unpatched script tries only once and then stores the node's keys.
    """
    variables = dict(
        re.findall(r"^\s*(NMS_USER_ID|NMS_USER_PASSWORD|url|section)=(\S+)\s*$", context.args, re.MULTILINE)
    )
    if "url" in variables:
        section = variables["section"]
        # The script decides whether the notary is validating by comparing a rendered value with "true".
        decision = re.search(r'if \[ (\w+) == "true" \]', context.args)
        if decision:
            section = f"/admin/api/notaries/{'validating' if decision[1] == 'true' else 'nonValidating'}"
        login = {
            "user": variables["NMS_USER_ID"],
            "password": Template(variables["NMS_USER_PASSWORD"]).safe_substitute(context.env),
        }
        while not await _register_notary(context, variables["url"], section, login, _read_notary_name(context)):
            await context.log_and_flush("Response from NMS is not ok\nSomething went wrong")
            if "notaryregistered ] ||" not in context.args:
                break
            await context.world.clock.sleep(_NOTARY_RETRY_SECONDS)
    if "kubectl patch secret" in context.args:
        await store_keys(context)
    context.log("Completed ...")


async def store_keys(context: PodContext) -> None:
    """Write the keystores to the node's Secret."""
    await vault_token(context)
    secret = f"{context.release}-certs"
    key = (await context.read_value("Secret", secret, "node.key", quiet=True)).hex()
    stores = {name: key_store(name=f"{secret}{name}{key}") for name in ("nodekeystore", "sslkeystore", "truststore")}
    await context.merge("Secret", secret, {f"{name}.jks": data for name, data in stores.items()})


def _read_notary_name(context: PodContext) -> str:
    """Return the notary's name in the network parameters, preferring its service identity as the network map does."""
    return read_setting(context, "serviceLegalName") or read_setting(context, "myLegalName")


async def print_node_info(context: PodContext) -> None:
    """Simulate node-info, which prints the notary's nodeInfo. In the sandbox, the nodeInfo contains only the name."""
    context.log(f"nodeInfo: {base64.b64encode(_read_notary_name(context).encode()).decode()}")


async def register_notary_from_handoff(context: PodContext) -> None:
    """Simulate register_notary.sh, which registers a notary whose nodeInfo was copied to the founding organization."""
    url = f"{context.env['NMS_URL'].partition(':')[0]}://{context.env['NMS_SERVICE']}"
    login = {"user": "sa", "password": context.env["NMS_PASSWORD"]}
    name = base64.b64decode(context.text("/notary/nodeInfo")).decode()
    if not await _register_notary(context, url, f"/admin/api/notaries/{context.env['NOTARY_KIND']}", login, name):
        raise context.fail("curl: (22) The requested URL returned error", 22)


async def _register_notary(context: PodContext, url: str, section: str, login: dict[str, str], name: str) -> bool:
    """Log in to the network map, register a notary, and return whether the network map accepted it."""
    try:
        token = await request(context, "POST", f"{url}/admin/api/login", json.dumps(login).encode())
        body = json.dumps({"token": token.text, "legalName": name}).encode()
        response = (await request(context, "POST", f"{url}{section}", body)).text
    except Unreachable as error:
        response = ""
        context.log(f"curl: {error}")
    context.log(f"responsevar={response.split(' ')[0]}")
    if response == "OK":
        context.log("Response is OK\nRegistered notary with Networkmap successfully")
    return response == "OK"


def node_info(name: str) -> str:
    """Return the name of the nodeInfo file for a legal name, in the form ``nodeInfo-<hash>``."""
    return f"nodeInfo-{hashlib.sha256(name.encode()).hexdigest().upper()}"


#: Simulated containers, keyed by the names used in the charts' pod tables.
CONTAINERS = {
    "corda-cleanup": jobs.delete_named_objects,
    "corda-tls-certs": tls_certs,
    "corda-network-keys": create_network_keys,
    "corda-database": start_database,
    "corda-service": start_service,
    "corda-node-keys": create_node_keys,
    "corda-db-healthcheck": db_healthcheck,
    "corda-registration": run_registration,
    "corda-node": start_node,
    "corda-logs": run_logs_container,
    "corda-store-keys": store_keys,
    "corda-node-info": print_node_info,
    "corda-register-notary": register_notary_from_handoff,
}

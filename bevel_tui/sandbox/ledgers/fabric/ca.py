"""Simulation of Fabric's certificate authority and of enrolments (fabric-ca-server, fabric-catools)."""

from __future__ import annotations

import base64
import binascii
import json
import re
from dataclasses import dataclass

from bevel_tui.platforms.fabric.exposure.password_names import ADMIN_VARIABLE, NODE_VARIABLE, user_variable
from bevel_tui.sandbox.ledger_certificates import create_authority, issue_certificate, make_subject
from bevel_tui.sandbox.ledgers.common.jobs import refuse_long_name, vault_token
from bevel_tui.sandbox.ledgers.fabric.ca_database import CA_SECRET, REFUSED, expand_variables, find_database
from bevel_tui.sandbox.ledgers.fabric.ledgers import digest
from bevel_tui.sandbox.ledgers.fabric.volumes import is_empty
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext

_DEFAULT_SUBJECT = "/C=GB/ST=London/L=London/O=Orderer"


async def create_ca(context: PodContext) -> None:
    """ca-certs-init: create a self-signed CA for CA_URL in a Secret, unless it exists."""
    await vault_token(context)
    if (ca := await context.read("Secret", CA_SECRET)) is not None:
        context.log("CA certs already present.")
        _note_volume(context, ca.get("tls.crt", b""))
        return
    host = context.env.get("CA_URL", "")
    if not host:
        raise context.fail("Error: x509 subjectAltName = DNS: is empty")
    context.log("Generating CA certs ...")
    refuse_long_name(context, host)
    certificate, key = create_authority(
        make_subject(context.env.get("CA_SUBJECT", _DEFAULT_SUBJECT), host), [host], age=context.world.certificate_age
    )
    await context.write("Secret", CA_SECRET, {"tls.crt": certificate, "tls.key": key}, "kubernetes.io/tls")
    _note_volume(context, certificate)


def _note_volume(context: PodContext, ca_certificate: bytes) -> None:
    """A CA with a new volume has lost its database."""
    if is_empty(context, digest(ca_certificate)):
        database = find_database(context.world, ca_certificate)
        for table in (database.passwords, database.issued, database.revoked, database.attributes, database.disabled):
            table.clear()


@dataclass(frozen=True, slots=True)
class _Scripts:
    """The settings in the shared scripts."""

    organization: str
    suffix: str
    subject: str
    address: str
    user: str
    password: str
    #: whether passwords come from variables instead of from names
    is_closed: bool

    @property
    def host(self) -> str:
        """The CA's host."""
        return self.address.partition(":")[0]

    @property
    def port(self) -> int:
        """The CA's port. For an address without one, the client uses 7054 since version 1.5.17."""
        return int(self.address.partition(":")[2] or 7054)


def _read_scripts(context: PodContext, kind: str) -> _Scripts:
    script_name = "generate-crypto-orderer.sh" if kind == "orderer" else "generate-crypto-peer.sh"
    text = next((data.decode() for path, data in context.files.items() if path.endswith(f"/{script_name}")), "")

    def value(name: str) -> str:
        match = re.search(rf'^\s*{name}="((?:\\.|[^"\\\n])*)"', text, re.MULTILINE)
        return re.sub(r'\\(["\\$`])', r"\1", match.group(1)) if match else ""

    return _Scripts(
        value("AFFILIATION"),
        value("EXTERNAL_URL_SUFFIX"),
        value("SUBJECT"),
        value("CA"),
        value("CA_ADMIN_USER"),
        expand_variables(context, value("CA_ADMIN_PASS")),
        ADMIN_VARIABLE in text,
    )


async def create_certificates(context: PodContext) -> None:
    """generate-certs: create the Secrets with the administrator's and the node's certificates, and the ConfigMap with
    the orderers' CA certificate.

    The script runs without ``set -e``. If the CA cannot be reached, it prints the error and succeeds without Secrets.
    Only a missing CA certificate is fatal.
    """
    await vault_token(context)
    ca = await context.read("Secret", CA_SECRET)
    if ca is None:
        key_store = "Vault" if context.env.get("VAULT_TYPE") == "hashicorp" else "Kubernetes secret"
        raise context.fail(f"CA certs not found in {key_store}")
    context.log("CA certificate saved locally.")
    kind = context.env.get("COMPONENT_TYPE", "orderer")
    scripts = _read_scripts(context, kind)
    context.log("Starting certificate generation.")
    try:
        await context.tls(
            scripts.host,
            scripts.port,
            ca["tls.crt"],
            purpose=f"Error: POST failure of request: POST https://{scripts.address}/enroll",
        )
    except ContainerFailed as error:
        context.log(error.message)
        context.log("Certificate generation complete.")
        return
    try:
        if not find_database(context.world, ca["tls.crt"]).accepts(scripts.user, scripts.password):
            raise PermissionError
        await _store_certificates(context, scripts, ca, kind)
    except PermissionError:
        context.log(REFUSED)
    context.log("Certificate generation complete.")


async def _store_certificates(context: PodContext, scripts: _Scripts, ca: dict[str, bytes], kind: str) -> None:
    namespace, release = context.namespace, context.release
    refresh = context.env.get("REFRESH_CERT_VALUE") == "true"
    admin = f"Admin@{namespace}"
    admin_msp = await context.read("Secret", "admin-msp")
    if admin_msp is not None and not refresh:
        admin_cert = admin_msp.get("admincerts", b"")
    else:
        admin_cert, admin_key = _enrol_identity(context, scripts, ca, admin, "admin")
        await _write_secret(context, "admin-msp", _msp_data(ca, admin_cert, admin_cert, admin_key), refresh)
    if refresh or await context.read("Secret", "admin-tls") is None:
        certificate, key = _enrol_identity(context, scripts, ca, admin, "admin")
        data = {"cacrt": ca["tls.crt"], "clientcrt": certificate, "clientkey": key}
        await _write_secret(context, "admin-tls", data, refresh)
    node = f"{release}.{namespace}"
    hosts = [node, *(f"{release}.{domain}" for domain in _list_domains(context, scripts))]
    context.log(f"Registering and enrolling {node} with csr hosts {','.join(hosts)}")
    if refresh or await context.read("Secret", f"{release}-tls") is None:
        certificate, key = _enrol_identity(context, scripts, ca, node, kind, hosts)
        data = {"cacrt": ca["tls.crt"], "servercrt": certificate, "serverkey": key}
        await _write_secret(context, f"{release}-tls", data, refresh)
    if refresh or await context.read("Secret", f"{release}-msp") is None:
        certificate, key = _enrol_identity(context, scripts, ca, node, kind)
        await _write_secret(context, f"{release}-msp", _msp_data(ca, admin_cert, certificate, key), refresh)
    if kind == "orderer":
        if await context.read("ConfigMap", "orderer-tls-cacert") is None:
            await context.write("ConfigMap", "orderer-tls-cacert", {"cacert": ca["tls.crt"]})
    else:
        await _enrol_users(context, scripts, ca, admin_cert, refresh)
    context.log(f"{release} Client certificates are successfully stored.")


async def _enrol_users(
    context: PodContext, scripts: _Scripts, ca: dict[str, bytes], admin_cert: bytes, refresh: bool
) -> None:
    attributes = _read_attributes(context)
    users = dict.fromkeys(re.findall(r"^\s*checkSecrets users ([^\s$]+)-msp", context.args, re.MULTILINE))
    for user in users:
        if user == "admin":
            continue
        if refresh or await context.read("Secret", f"{user}-tls") is None:
            certificate, key = _enrol_identity(context, scripts, ca, f"{user}@{context.namespace}", "client")
            data = {"cacrt": ca["tls.crt"], "clientcrt": certificate, "clientkey": key}
            await _write_secret(context, f"{user}-tls", data, refresh)
        if refresh or await context.read("Secret", f"{user}-msp") is None:
            name = f"{user}@{context.namespace}"
            # a second registration fails, so the identity keeps its attributes
            registered = find_database(context.world, ca["tls.crt"]).attributes
            user_attributes = registered.setdefault(name, attributes.get(user, {}))
            certificate, key = _enrol_identity(context, scripts, ca, name, "client", attributes=user_attributes)
            await _write_secret(context, f"{user}-msp", _msp_data(ca, admin_cert, certificate, key), refresh)


def _read_attributes(context: PodContext) -> dict[str, dict[str, str]]:
    """Attributes by user, from the list in the Job's environment."""
    try:
        user_list = json.loads(base64.b64decode(context.env.get("USERS", ""))) or []
        return {u["identity"]: {a["key"]: a["value"] for a in u.get("attributes") or ()} for u in user_list}
    except (ValueError, KeyError, TypeError, binascii.Error):
        return {}


def _list_domains(context: PodContext, scripts: _Scripts) -> list[str]:
    """The domains, in addition to the namespace, for which a node's certificate is valid."""
    return [
        f"{context.namespace}.svc.cluster.local",
        f"{scripts.organization}.net",
        f"{context.namespace}.{scripts.suffix}",
    ]


def _enrol_identity(
    context: PodContext,
    scripts: _Scripts,
    ca: dict[str, bytes],
    name: str,
    unit: str,
    hosts: list[str] | None = None,
    attributes: dict[str, str] | None = None,
) -> tuple[bytes, bytes]:
    """Register an identity and return its certificate and key. Raises PermissionError if the CA refuses its password."""
    database = find_database(context.world, ca["tls.crt"])
    if scripts.is_closed:
        variable = {"admin": ADMIN_VARIABLE, "client": user_variable(name.partition("@")[0])}.get(unit, NODE_VARIABLE)
        password = database.passwords[name] = context.env.get(variable, "")
    else:
        password = f"{name}-pw"
        database.passwords.setdefault(name, password)
    if not database.accepts(name, password):
        raise PermissionError
    subject_name = make_subject(scripts.subject, name, unit)
    certificate, key = issue_certificate(
        subject_name,
        hosts or [],
        ca["tls.crt"],
        ca["tls.key"],
        attributes=attributes,
        age=context.world.certificate_age,
    )
    database.issued.append(certificate)
    return certificate, key


def _msp_data(ca: dict[str, bytes], admin: bytes, certificate: bytes, key: bytes) -> dict[str, bytes]:
    return {
        "admincerts": admin,
        "cacerts": ca["tls.crt"],
        "keystore": key,
        "signcerts": certificate,
        "tlscacerts": ca["tls.crt"],
    }


async def _write_secret(context: PodContext, name: str, data: dict[str, bytes], refresh: bool) -> None:
    if refresh:
        await context.remove("Secret", name)
    await context.write("Secret", name, data)

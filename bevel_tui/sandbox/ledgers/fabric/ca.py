"""Simulates Fabric's certificate authority and identity enrolment (fabric-ca-server, fabric-catools)."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Sequence

from bevel_tui.platforms.fabric.exposure.password_names import ADMIN_VARIABLE, NODE_VARIABLE, user_variable
from bevel_tui.sandbox.ledger_certificates import create_authority, issue_certificate, make_subject
from bevel_tui.sandbox.ledgers.common.jobs import require_valid_common_name, vault_token
from bevel_tui.sandbox.ledgers.fabric.ca_database import CA_SECRET, REFUSED, expand_variables, find_database
from bevel_tui.sandbox.ledgers.fabric.ledgers import digest
from bevel_tui.sandbox.ledgers.fabric.volumes import is_empty
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext, find_file

_DEFAULT_SUBJECT = "/C=GB/ST=London/L=London/O=Orderer"


async def create_ca(context: PodContext) -> None:
    """Simulate ca-certs-init, which stores a self-signed CA for CA_URL in a Secret unless that Secret exists."""
    await vault_token(context)
    ca = await context.read("Secret", CA_SECRET)
    if ca is not None:
        context.log("CA certs already present.")
        _reset_database_if_new_volume(context, ca.get("tls.crt", b""))
        return
    host = context.env.get("CA_URL", "")
    if not host:
        raise context.fail("Error: x509 subjectAltName = DNS: is empty")
    context.log("Generating CA certs ...")
    require_valid_common_name(context, host)
    certificate, key = create_authority(
        make_subject(context.env.get("CA_SUBJECT", _DEFAULT_SUBJECT), host), [host], age=context.world.certificate_age
    )
    await context.write_certificate(CA_SECRET, certificate, key)
    _reset_database_if_new_volume(context, certificate)


def _reset_database_if_new_volume(context: PodContext, ca_certificate: bytes) -> None:
    """Clear the CA's database if the CA is starting with a new volume."""
    if is_empty(context, digest(ca_certificate)):
        database = find_database(context.world, ca_certificate)
        for table in (database.passwords, database.issued, database.revoked, database.attributes, database.disabled):
            table.clear()


async def create_certificates(context: PodContext) -> None:
    """Simulate generate-certs, which enrols the administrator and the node.

    It stores their certificates in Secrets, and the orderers' CA certificate in a ConfigMap. The script runs without
    ``set -e``, so if the CA is unreachable, it prints the error and succeeds without creating the Secrets. Only a
    missing CA certificate is fatal.
    """
    await vault_token(context)
    ca = await context.read("Secret", CA_SECRET)
    if ca is None:
        key_store = "Vault" if context.env.get("VAULT_TYPE") == "hashicorp" else "Kubernetes secret"
        raise context.fail(f"CA certs not found in {key_store}")
    context.log("CA certificate saved locally.")
    enrolment = _Enrolment(context, ca)
    context.log("Starting certificate generation.")
    try:
        await enrolment.log_in()
        await enrolment.store_certificates()
    except _CaError as error:
        context.log(str(error))
    context.log("Certificate generation complete.")


class _CaError(Exception):
    """Raised when the CA is unreachable or rejects a password."""


class _Enrolment:
    """A single run of the shared enrolment scripts. `ca` is the data of the CA's Secret.

    The methods raise `_CaError` on failure.
    """

    def __init__(self, context: PodContext, ca: dict[str, bytes]) -> None:
        self.context = context
        self.ca_certificate = ca["tls.crt"]
        self.ca_key = ca["tls.key"]
        self.database = find_database(context.world, self.ca_certificate)
        self.kind = context.env.get("COMPONENT_TYPE", "orderer")
        self.is_refresh = context.env.get("REFRESH_CERT_VALUE") == "true"
        script_name = "/generate-crypto-orderer.sh" if self.kind == "orderer" else "/generate-crypto-peer.sh"
        self.script = find_file(context.files, script_name).decode()

    def _read_setting(self, name: str) -> str:
        match = re.search(rf'^\s*{name}="((?:\\.|[^"\\\n])*)"', self.script, re.MULTILINE)
        return re.sub(r'\\(["\\$`])', r"\1", match.group(1)) if match else ""

    async def log_in(self) -> None:
        """Log in as the CA's administrator.

        If the address has no port, use 7054, as the Fabric CA client has done since version 1.5.17.
        """
        address = self._read_setting("CA")
        error_prefix = f"Error: POST failure of request: POST https://{address}/enroll"
        await self.context.wait_while_dropped(address, 7054)  # the real client retries without printing an error
        try:
            await self.context.connect(address, self.ca_certificate, error_prefix, 7054)
        except ContainerFailed as error:
            raise _CaError(error.message) from None
        password = expand_variables(self.context, self._read_setting("CA_ADMIN_PASS"))
        if not self.database.accepts(self._read_setting("CA_ADMIN_USER"), password):
            raise _CaError(REFUSED)

    async def store_certificates(self) -> None:
        """Enrol the administrator, the node and the users, skipping those whose Secrets already exist."""
        context = self.context
        namespace = self.context.namespace
        release = self.context.release
        admin_msp = await context.read("Secret", "admin-msp")
        if admin_msp is not None and not self.is_refresh:
            admin = admin_msp.get("admincerts", b"")
        else:
            admin, admin_key = self._enrol(f"Admin@{namespace}", "admin")
            await self._store_msp("admin-msp", admin, admin, admin_key)
        await self._store_tls("admin-tls", f"Admin@{namespace}", "admin")
        node = f"{release}.{namespace}"
        affiliation = self._read_setting("AFFILIATION")
        public_name = f"{node}.{self._read_setting('EXTERNAL_URL_SUFFIX')}"
        hosts = [node, f"{node}.svc.cluster.local", f"{release}.{affiliation}.net", public_name]
        context.log(f"Registering and enrolling {node} with csr hosts {','.join(hosts)}")
        await self._store_tls(f"{release}-tls", node, self.kind, hosts)
        if await self._is_needed(f"{release}-msp"):
            await self._store_msp(f"{release}-msp", admin, *self._enrol(node, self.kind))
        if self.kind == "orderer":
            await context.write_missing("ConfigMap", "orderer-tls-cacert", {"cacert": self.ca_certificate})
        else:
            await self._store_users(admin)
        context.log(f"{release} Client certificates are successfully stored.")

    async def _store_users(self, admin: bytes) -> None:
        attributes = _read_attributes(self.context)
        for user in dict.fromkeys(re.findall(r"^\s*checkSecrets users ([^\s$]+)-msp", self.context.args, re.MULTILINE)):
            if user == "admin":
                continue
            name = f"{user}@{self.context.namespace}"
            await self._store_tls(f"{user}-tls", name, "client")
            if await self._is_needed(f"{user}-msp"):
                # Registering an identity again fails, so it keeps its original attributes.
                user_attributes = self.database.attributes.setdefault(name, attributes.get(user, {}))
                await self._store_msp(f"{user}-msp", admin, *self._enrol(name, "client", attributes=user_attributes))

    def _enrol(
        self, name: str, unit: str, hosts: Sequence[str] = (), attributes: dict[str, str] | None = None
    ) -> tuple[bytes, bytes]:
        """Register and enrol an identity, and return its certificate and key."""
        if ADMIN_VARIABLE in self.script:  # Passwords come from variables rather than being derived from names.
            variables = {"admin": ADMIN_VARIABLE, "client": user_variable(name.partition("@")[0])}
            password = self.database.passwords[name] = self.context.env.get(variables.get(unit, NODE_VARIABLE), "")
        else:
            password = f"{name}-pw"
            self.database.passwords.setdefault(name, password)
        if not self.database.accepts(name, password):
            raise _CaError(REFUSED)
        subject = make_subject(self._read_setting("SUBJECT"), name, unit)
        age = self.context.world.certificate_age
        certificate, key = issue_certificate(
            subject, hosts, self.ca_certificate, self.ca_key, attributes=attributes, age=age
        )
        self.database.issued.append(certificate)
        return certificate, key

    async def _is_needed(self, secret: str) -> bool:
        return self.is_refresh or await self.context.read("Secret", secret) is None

    async def _store_tls(self, secret: str, name: str, unit: str, hosts: Sequence[str] = ()) -> None:
        if await self._is_needed(secret):
            certificate, key = self._enrol(name, unit, hosts)
            side = "server" if hosts else "client"
            await self._store(secret, {"cacrt": self.ca_certificate, f"{side}crt": certificate, f"{side}key": key})

    async def _store_msp(self, secret: str, admin: bytes, certificate: bytes, key: bytes) -> None:
        authorities = dict.fromkeys(("cacerts", "tlscacerts"), self.ca_certificate)
        await self._store(secret, {"admincerts": admin, "keystore": key, "signcerts": certificate, **authorities})

    async def _store(self, secret: str, data: dict[str, bytes]) -> None:
        if self.is_refresh:
            await self.context.remove("Secret", secret)
        await self.context.write("Secret", secret, data)


def _read_attributes(context: PodContext) -> dict[str, dict[str, str]]:
    """Return each user's attributes from the Job's USERS variable."""
    try:
        user_list = json.loads(base64.b64decode(context.env.get("USERS", ""))) or []
        return {u["identity"]: {a["key"]: a["value"] for a in u.get("attributes") or ()} for u in user_list}
    except (ValueError, KeyError, TypeError):
        return {}

"""Simulates Jobs that several charts share, such as cleanup, Vault access and tlscert-gen."""

from __future__ import annotations

import base64
import re

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, padding, rsa

from bevel_tui.kubernetes_objects.restricted_job import MARK
from bevel_tui.platforms.common.renewal.self_signed import certificates_in
from bevel_tui.platforms.common.renewal.wait_for_certificate_job import TIMEOUT_SECONDS
from bevel_tui.platforms.common.shared_names import COMMON_NAME
from bevel_tui.sandbox.ledger_certificates import create_authority, issue_certificate, make_subject
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext

_FUNCTION = re.compile(r"^\s*deleteSecret\s+([^\s;{$]+)\s*$", re.MULTILINE)
_KUBECTL = re.compile(r"kubectl delete (secret|configmap)\b([^\n|;&]*)")
_KINDS = {"secret": "Secret", "configmap": "ConfigMap"}


def list_deleted_objects(script: str) -> list[tuple[str, str]]:
    """Return the kind and name of each object that a cleanup script deletes, in script order.

    Names that come from shell variables are skipped.
    """
    deletions = [(match.start(), "Secret", match.group(1)) for match in _FUNCTION.finditer(script)]
    for match in _KUBECTL.finditer(script):
        arguments = re.sub(r"(--namespace|-n)[ =]+\S+", "", match.group(2)).replace('"', "").split()
        deletions += [
            (match.start(), _KINDS[match.group(1)], argument)
            for argument in arguments
            if not argument.startswith(("-", "$"))
        ]
    return list(dict.fromkeys((kind, name) for _, kind, name in sorted(deletions)))


async def delete_named_objects(context: PodContext) -> None:
    """Delete the objects listed in the rendered cleanup script. Depending on the chart values, there may be none."""
    for kind, name in list_deleted_objects(context.args):
        if await context.read(kind, name) is not None:
            await context.remove(kind, name)


async def vault_mgmt(context: PodContext) -> None:
    """Simulate bevel-vault-mgmt, which binds a Vault auth path to the pod's namespace.

    The sandbox does not run Vault. It imitates an unsealed Vault that has no key-value store.
    """
    token = context.env.get("ROOT_TOKEN", "")
    if not token:
        raise context.fail("ERROR: Unable to retrieve. Http status: 403")
    path = context.env.get("KUBERNETES_AUTH_PATH", "")
    if path not in context.world.vault:
        context.log("authPath does not exist. Creating ...")
    context.world.vault[path] = (context.site.name, context.namespace, context.env.get("VAULT_SA", ""))
    context.log("Need vault auth role")


async def vault_token(context: PodContext) -> None:
    """Simulate ``vaultBevelFunc init``, which logs in if the chart was installed for HashiCorp Vault."""
    if context.env.get("VAULT_TYPE") == "hashicorp":
        await vault_login(context)


async def vault_login(context: PodContext) -> None:
    """Log in to Vault with the pod's service account. The auth path must be bound to the pod's namespace."""
    error_template = 'Vault token API call response: {{"errors":["{}"]}}\nError: Failed to obtain Vault token.'
    if not context.has_token:
        raise context.fail(error_template.format("missing jwt"))
    context.log("Getting vault Token...")
    path = context.env.get("KUBERNETES_AUTH_PATH", "")
    bound = context.world.vault.get(path)
    if bound is None or bound[:2] != (context.site.name, context.namespace) or bound[2] not in {"", context.account}:
        raise context.fail(error_template.format("permission denied"))


def require_valid_common_name(context: PodContext, host: str) -> None:
    """Fail with openssl's error message if `host` is too long for a common name."""
    if len(host) > COMMON_NAME:
        raise context.fail(
            "problems making Certificate Request\n40B7:error:06800097:asn1 encoding routines:ASN1_mbstring_ncopy:string too "
            f"long:crypto/asn1/a_mbstr.c:106:maxsize={COMMON_NAME}"
        )


async def tls_certs(context: PodContext) -> None:
    """Simulate tlscert-gen, which creates a root CA and a certificate for the node's external hostname.

    The certificates are stored in the Secret ``<name>-tls-certs``.
    """
    await vault_token(context)
    host = context.env.get("EXTERNAL_URL", "")
    if not host:
        raise context.fail("subject name is expected to be in the format /type0=value0 ...")
    require_valid_common_name(context, host)
    match = re.search(r"create secret tls[^\n]*?(\S+-tls-certs)", context.args)
    name = match.group(1) if match else "tls-tls-certs"
    if await context.read("Secret", name) is not None:
        return
    age = context.world.certificate_age
    alternatives = re.findall(r"DNS\.\d+ = ([A-Za-z0-9.-]+)", context.args)
    root_cert, root_key = create_authority(make_subject(context.env.get("CERT_SUBJECT", "CN=DLT Root CA")), (), age=age)
    certificate, key = issue_certificate(
        make_subject("", host), [host, *alternatives], root_cert, root_key, 1000, age=age
    )
    await context.write_certificate(name, certificate + root_cert, key)
    context.log("Final value of AMBASSADORTLS_CERT_WRITTEN:true")


async def wait_for_certificate(context: PodContext) -> None:
    """Simulate `wait_for_certificate_job`, which polls a server until it presents the expected certificate."""
    server, expected_fingerprint = context.arguments
    result = "refused it does not answer with TLS: Connection refused"
    for _ in range(TIMEOUT_SECONDS // 2):
        component = context.find_component(server)
        if component is not None and component.certificate is not None:
            certificate = x509.load_pem_x509_certificate(certificates_in(component.certificate))
            is_shown = certificate.fingerprint(hashes.SHA256()).hex() == expected_fingerprint
            result = "shown" if is_shown else "refused it shows another certificate"
        if result == "shown":
            break
        await context.world.clock.sleep(2.0)
    context.log(f"{MARK} {result}")
    context.log(f"{MARK} end")


async def write_vault(context: PodContext) -> None:
    """Simulate `vault_job`, which writes certificates to Vault.

    The sandbox only checks the login and does not store the entries.
    """
    try:
        await vault_login(context)
    except ContainerFailed:
        context.log(f"{MARK} refused login permission denied")
    else:
        for task in context.arguments:
            context.log(f"{MARK} written {task.split(' ')[1]}")
    context.log(f"{MARK} end")


async def volume_copy(context: PodContext) -> None:
    """Keep the container running so that commands can read and write the pod's volumes."""
    await context.world.clock.sleep(365 * 86400.0)


async def sleep(context: PodContext) -> None:
    """Keep the container running for as long as its `sleep` command says."""
    await context.world.clock.sleep(float(context.args.partition("sleep ")[2].split()[0]))


async def sign(context: PodContext) -> None:
    """Sign the data in the container's arguments with the mounted keys."""
    for task in context.arguments:
        number, secret, key, digest, data = task.split(" ")
        try:
            signature = _sign_data(context.files.get(f"/keys/{secret}/{key}", b""), digest, base64.b64decode(data))
        except ValueError:
            context.log(f"{MARK} refused {number} Could not find private key from /keys/{secret}/{key}")
        else:
            context.log(f"{MARK} signature {number} {base64.b64encode(signature).decode()}")
    context.log(f"{MARK} end")


def _sign_data(key: bytes, digest: str, data: bytes) -> bytes:
    private = serialization.load_pem_private_key(key if b"BEGIN" in key else base64.b64decode(key), None)
    algorithm = {"sha256": hashes.SHA256(), "sha384": hashes.SHA384(), "sha512": hashes.SHA512()}[digest]
    if isinstance(private, ec.EllipticCurvePrivateKey):
        return private.sign(data, ec.ECDSA(algorithm))
    if isinstance(private, rsa.RSAPrivateKey):
        return private.sign(data, padding.PKCS1v15(), algorithm)
    raise ValueError("neither EC nor RSA")


#: Simulated containers, keyed by the names used in the charts' pod tables.
CONTAINERS = {
    "role volume-copy": volume_copy,
    "tls-certs": tls_certs,
    "vault-mgmt": vault_mgmt,
    "vault-login": vault_token,
    # bevel-tui's own Jobs are keyed by role.
    "role first-node": sleep,
    "role signing": sign,
    "role shown-certificate": wait_for_certificate,
    "role vault-certificates": write_vault,
}

"""Generation of passwords. They go from this process's memory into their Secret, and an existing one is never changed."""

from __future__ import annotations

import base64
import secrets
from datetime import UTC, datetime, timedelta

from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.operations.deploy.run.task_scheduler import Result
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import KubeObject, Pod
from bevel_tui.records.steps import ObjectRef, Password, PasswordsStep

#: clients must be given each new certificate, so it lasts long
CERTIFICATE_DAYS = 3650


async def perform(ctx: RunContext, step: PasswordsStep) -> Result:
    """Create the Secret, or add the passwords that it lacks. Raises ApiError."""
    client = ctx.access(step).client
    secret = await client.get(ObjectRef("v1", "Secret", step.name, step.namespace))
    data = dict(KubeObject(secret).data)
    missing = [password for password in step.passwords if password.key not in data]
    if secret is not None and not missing:
        return Result("unchanged")
    entries = {} if step.certificate_for is None else _make_certificate(step.certificate_for)
    for password in missing:
        if password.key not in entries:
            entries |= await _make_entries(client, password)
    data |= {key: base64.b64encode(value.encode()).decode() for key, value in entries.items()}
    if secret is not None:
        secret["metadata"].pop("managedFields", None)
        await client.replace({**secret, "data": data})
        return Result("ok")
    metadata = {"name": step.name, "namespace": step.namespace, "labels": network_labels(ctx.plan.network_name)}
    new_secret = {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "type": "Opaque", "data": data}
    if not await create_missing(client, new_secret):
        return await perform(ctx, step)
    if step.applied_by is not None:
        volumes = Pod(await client.get(step.applied_by)).pod_spec.volumes
        if any(volume.text("secret", "secretName") == step.name for volume in volumes):
            await client.delete(step.applied_by)
    return Result("ok")


async def _make_entries(client: ClusterClient, password: Password) -> dict[str, str]:
    if password.former_if is not None and await client.get(password.former_if) is not None:
        return {password.key: password.former, f"{password.key}.former": "true"}
    # Scripts put passwords into URLs, YAML and SQL without quotes. The first letter keeps YAML from reading a number.
    return {password.key: f"p{secrets.token_hex(16)}"}


def _make_certificate(host: str) -> dict[str, str]:
    """A self-signed certificate and its key. It is no CA, so a client that trusts it trusts only these hosts."""
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.x509.oid import ExtendedKeyUsageOID

    key = ec.generate_private_key(ec.SECP256R1())
    # Clients look up trusted certificates by subject, and organizations can share a domain.
    name = x509.Name([x509.NameAttribute(x509.NameOID.COMMON_NAME, f"bevel-tui {secrets.token_hex(8)}")])
    now = datetime.now(UTC)
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
        .not_valid_before(now - timedelta(hours=1))
        .not_valid_after(now + timedelta(days=CERTIFICATE_DAYS))
        .add_extension(x509.SubjectAlternativeName([x509.DNSName(host)]), critical=False)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(x509.ExtendedKeyUsage([ExtendedKeyUsageOID.SERVER_AUTH]), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem = serialization.Encoding.PEM
    private = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    return {"tls.crt": certificate.public_bytes(pem).decode(), "tls.key": private.decode()}

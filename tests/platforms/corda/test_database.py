"""The renewed certificate of Corda's database, with a real mongod that has the options of Bevel's chart."""

from __future__ import annotations

import base64
import os
import shutil
import socket
import ssl
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes

from bevel_tui.platforms.common.certificates import signing_job
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate
from bevel_tui.platforms.common.certificates.script_job import ScriptJob
from bevel_tui.platforms.common.renewal import wait_for_certificate_job
from bevel_tui.platforms.common.renewal.self_signed import certificates_in, with_certificate
from tests.reachability.dns_servers import find_free_port

_CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "bevel-tui-tests" / "mongodb"
MONGOD = shutil.which("mongod") or shutil.which("mongod", path=str(_CACHE / "bin"))
INSTALL = f"micromamba create -y -p {_CACHE} -c conda-forge --override-channels mongodb=4.2"
SUBJECT = "/C=US/ST=New York/L=New York/O=Lite/OU=DBA/CN=mongoDB"
pytestmark = [
    pytest.mark.skipif(MONGOD is None, reason=f"no mongod; run: {INSTALL}"),
    pytest.mark.skipif(not shutil.which("openssl"), reason="no openssl; run: apt-get install openssl"),
]


def openssl(folder: Path, *words: str) -> None:
    subprocess.run(["openssl", *words], cwd=folder, check=True, capture_output=True)


@pytest.fixture(scope="module")
def secret(tmp_path_factory: pytest.TempPathFactory) -> dict[str, bytes]:
    """The entries `mongodb.pem` and `mongoCA.crt` as the chart's hook makes them, valid for one day. Both certificates
    have the same subject, and the CA's key is not kept."""
    folder = tmp_path_factory.mktemp("hook")
    openssl(folder, "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", "ca.key", "-out", "ca.crt",
            "-days", "1", "-subj", SUBJECT)  # fmt: skip
    openssl(folder, "req", "-new", "-newkey", "rsa:2048", "-nodes", "-keyout", "db.key", "-out", "db.csr",
            "-subj", SUBJECT)  # fmt: skip
    openssl(folder, "x509", "-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial", "-req", "-days", "1",
            "-in", "db.csr", "-out", "db.crt")  # fmt: skip
    key, leaf = (folder / "db.key").read_bytes(), (folder / "db.crt").read_bytes()
    found = {"mongodb.pem": key + leaf, "mongoCA.crt": (folder / "ca.crt").read_bytes()}
    return {name: base64.b64encode(value) for name, value in found.items()}


def script(folder: Path, job: ScriptJob) -> list[str]:
    """The log of a Job's script. Its files are in `folder`."""
    (container,) = job.build("job", "org", {}, "image", {})["spec"]["template"]["spec"]["containers"]
    shell, option, text, name = container["command"]
    text = text.replace("/tmp/", f"{folder}/").replace("/keys/", f"{folder}/")
    environment = {"PATH": os.environ["PATH"], **{one["name"]: one["value"] for one in container["env"]}}
    command: Sequence[str] = [shell, option, text, name, *container["args"]]
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout.splitlines()


def renewed(folder: Path, secret: dict[str, bytes], *, ends: datetime) -> dict[str, bytes]:
    """The entries with a certificate that the old key signed anew in the signing Job."""
    begins = datetime.now(UTC).replace(microsecond=0) - timedelta(days=2)
    wanted = ExtendedCertificate(certificates_in(secret["mongodb.pem"]), ends, begins=begins)
    (folder / "services-certs").mkdir(exist_ok=True)
    (folder / "services-certs" / "mongodb.pem").write_bytes(secret["mongodb.pem"])
    job = signing_job.build_job("services-certs", "mongodb.pem", [wanted])
    signatures, refused = signing_job.read_signatures(script(folder, job))
    assert not refused
    new = wanted.signed(signatures[0])
    return {name: with_certificate(value, new) for name, value in secret.items()}


@contextmanager
def mongod(folder: Path, secret: dict[str, bytes]) -> Iterator[tuple[int, subprocess.Popen[str]]]:
    """The database as the chart starts it, on loopback."""
    port, data = find_free_port(), folder / "db"
    data.mkdir()
    for name, value in secret.items():
        (folder / name).write_bytes(base64.b64decode(value))
    command = [str(MONGOD), "--dbpath", str(data), "--port", str(port), "--bind_ip", "127.0.0.1", "--nounixsocket",
               "--sslMode", "requireSSL", "--sslPEMKeyFile", str(folder / "mongodb.pem"),
               "--sslCAFile", str(folder / "mongoCA.crt"), "--sslAllowConnectionsWithoutCertificates",
               "--sslAllowInvalidHostnames", "--auth", "--wiredTigerCacheSizeGB", "0.25"]  # fmt: skip
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        yield port, process
    finally:
        process.terminate()
        process.communicate()


def test_mongod_shows_the_renewed_certificate(tmp_path: Path, secret: dict[str, bytes]) -> None:
    new = renewed(tmp_path, secret, ends=datetime.now(UTC).replace(microsecond=0) + timedelta(days=365))
    pem = certificates_in(new["mongodb.pem"])
    fingerprint = x509.load_pem_x509_certificate(pem).fingerprint(hashes.SHA256()).hex()
    with mongod(tmp_path, new) as (port, _):
        job = wait_for_certificate_job.build_job(f"127.0.0.1:{port}", fingerprint)
        assert wait_for_certificate_job.read_refusal(script(tmp_path, job)) is None
        # clients trust the entry mongoCA.crt
        context = ssl.create_default_context(cafile=str(tmp_path / "mongoCA.crt"))
        context.check_hostname = False
        with socket.create_connection(("127.0.0.1", port), timeout=10) as plain, context.wrap_socket(plain) as secure:
            assert secure.getpeercert(binary_form=True) == ssl.PEM_cert_to_DER_cert(pem.decode())


def test_mongod_does_not_start_with_an_expired_certificate(tmp_path: Path, secret: dict[str, bytes]) -> None:
    old = renewed(tmp_path, secret, ends=datetime.now(UTC).replace(microsecond=0) - timedelta(days=1))
    with mongod(tmp_path, old) as (_, process):
        said, _ = process.communicate(timeout=60)
    assert process.returncode and "expired" in said

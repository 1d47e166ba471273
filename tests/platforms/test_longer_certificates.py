"""Certificates that last longer with the same key: put together here, signed by openssl as in the signing Job."""

from __future__ import annotations

import shutil
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509

from bevel_tui.platforms.common.certificates.enrolment_records import read_dns_names
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate
from bevel_tui.platforms.common.certificates.signing_job import build_job, read_signatures
from bevel_tui.sandbox.ledger_certificates import (
    create_authority,
    issue_certificate,
    make_subject,
)

CA, CA_KEY = create_authority(make_subject("O=Org", "ca.org"), ["ca.org"], days=100, age=90)
LEAF, LEAF_KEY = issue_certificate(make_subject("", "gateway.org"), ["gateway.org"], CA, CA_KEY)
ENDS = datetime.now(UTC).replace(microsecond=0) + timedelta(days=1000)


def signatures(folder: Path, wanted: ExtendedCertificate, key: bytes) -> dict[int, bytes]:
    """What the Job's own script logs, with the key where its pod has it."""
    body = build_job("secret", "tls.key", [wanted]).build("name", "org", {}, "image", {})
    (container,) = body["spec"]["template"]["spec"]["containers"]
    (folder / "secret").mkdir()
    (folder / "secret" / "tls.key").write_bytes(key)
    shell, option, script, name = container["command"]
    script = script.replace("/keys/", f"{folder}/").replace("/tmp/error", f"{folder}/error")
    done = subprocess.run([shell, option, script, name, *container["args"]], capture_output=True, text=True, check=True)
    found, refused = read_signatures(done.stdout.splitlines())
    assert not refused
    return found


@pytest.mark.skipif(not shutil.which("openssl"), reason="no openssl; run: apt-get install openssl")
@pytest.mark.parametrize(("old", "key", "issuer"), [(CA, CA_KEY, None), (LEAF, CA_KEY, CA), (LEAF, LEAF_KEY, None)])
def test_openssl_signs_a_certificate_that_differs_in_its_end_only(
    tmp_path: Path, old: bytes, key: bytes, issuer: bytes | None
) -> None:
    wanted = ExtendedCertificate(old, ENDS, issuer=issuer)
    before, after = (
        x509.load_pem_x509_certificate(pem) for pem in (old, wanted.signed(signatures(tmp_path, wanted, key)[0]))
    )
    assert after.not_valid_after_utc == ENDS and after.not_valid_before_utc == before.not_valid_before_utc
    assert (after.subject, after.public_key()) == (before.subject, before.public_key())
    names = x509.SubjectAlternativeName
    assert after.extensions.get_extension_for_class(names) == before.extensions.get_extension_for_class(names)
    after.verify_directly_issued_by(x509.load_pem_x509_certificate(issuer) if issuer else after)


def test_a_signature_of_another_key_is_refused() -> None:
    with pytest.raises(ValueError, match="did not sign it"):
        ExtendedCertificate(CA, ENDS).signed(b"something else")


@pytest.mark.skipif(not shutil.which("openssl"), reason="no openssl; run: apt-get install openssl")
def test_missing_names_are_added_to_the_existing_ones(tmp_path: Path) -> None:
    wanted = ExtendedCertificate(LEAF, ENDS, names=["gateway.org", "member.org"])
    pem = wanted.signed(signatures(tmp_path, wanted, LEAF_KEY)[0])
    assert list(read_dns_names(pem)) == ["gateway.org", "member.org"]

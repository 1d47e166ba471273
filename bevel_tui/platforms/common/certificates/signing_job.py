"""A Job that signs data with private keys from Secrets, so that the keys never leave the cluster.

The data and the signatures are public. The Job's image must include sh and openssl.
"""

from __future__ import annotations

import base64
import binascii
from collections.abc import Iterable, Sequence

from bevel_tui.kubernetes_objects.restricted_job import read_reports
from bevel_tui.platforms.common.certificates.extend_certificate import ExtendedCertificate
from bevel_tui.platforms.common.certificates.revocation_lists import RevocationList
from bevel_tui.platforms.common.certificates.script_job import ScriptJob, mount_keys
from bevel_tui.text.shell import read_script


def build_job(secret: str, key: str, wanted: Sequence[ExtendedCertificate | RevocationList]) -> ScriptJob:
    """Build the Job that signs with the private key stored under `key` in a Secret. No other entry is mounted."""
    arguments = [
        f"{number} {secret} {key} {unsigned.digest} {base64.b64encode(unsigned.to_sign).decode()}"
        for number, unsigned in enumerate(wanted)
    ]
    script = read_script(__file__, "signing_job.sh")
    volumes = mount_keys([secret], items=[{"key": key, "path": key}])
    return ScriptJob(role="signing", script=script, arguments=arguments, seconds=150, volumes=volumes)


def read_signatures(lines: Iterable[str]) -> tuple[dict[int, bytes], dict[int, str]]:
    """Parse the signatures and errors from the Job's log, keyed by the index of the signed item."""
    signatures: dict[int, bytes] = {}
    refusals: dict[int, str] = {}
    for kind, details in read_reports(lines):
        number, _, value = details.partition(" ")
        if not number.isdigit():
            continue
        if kind == "signature":
            try:
                signatures[int(number)] = base64.b64decode(value, validate=True)
            except binascii.Error:
                refusals[int(number)] = "the output contains no signature"
        elif kind == "refused":
            refusals[int(number)] = value.strip()
    return signatures, refusals

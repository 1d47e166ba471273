"""A Job that signs data with private keys in Secrets, so that the keys stay there. The data and signatures are
public.

Its image needs sh and openssl.
"""

from __future__ import annotations

import base64
import binascii
from collections.abc import Iterable, Sequence

from bevel_tui.platforms.common.renewal.extend_certificate import LongerCertificate
from bevel_tui.platforms.common.renewal.revocation_lists import RevocationList
from bevel_tui.platforms.common.renewal.script_job import ScriptJob, mount_keys
from bevel_tui.records.restricted_job import read_reports
from bevel_tui.records.text.shell import read_script


def build_job(secret: str, key: str, wanted: Sequence[LongerCertificate | RevocationList]) -> ScriptJob:
    """The Job that signs with the private key in the entry `key` of a Secret. It mounts no other entry."""
    arguments = [
        f"{number} {secret} {key} {unsigned.digest} {base64.b64encode(unsigned.to_sign).decode()}"
        for number, unsigned in enumerate(wanted)
    ]
    script = read_script(__file__, "signing_job.sh")
    volumes = mount_keys([secret], items=[{"key": key, "path": key}])
    return ScriptJob(role="signing", script=script, arguments=arguments, seconds=150, volumes=volumes)


def read_signatures(lines: Iterable[str]) -> tuple[dict[int, bytes], dict[int, str]]:
    """The signatures and errors in the Job's log, by position of the data."""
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

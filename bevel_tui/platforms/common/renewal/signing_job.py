"""A Job that signs data with private keys in Secrets, so that the keys stay there. The data and signatures are
public.

Its image needs sh and openssl.
"""

from __future__ import annotations

import base64
import binascii
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.restricted_job import SCRATCH, JobVolume, read_reports, restricted_job
from bevel_tui.records.text.shell import read_script

#: the value of the Job's label for its purpose
ROLE_SIGNING = "signing"
CONTAINER = "signing"
#: the Job's timeout in seconds, mostly for pulling its image
LASTS = 150

_SCRIPT = read_script(__file__, "signing_job.sh")


@dataclass(frozen=True, slots=True)
class SigningRequest:
    """Data for the private key in a Secret to sign. `digest` is openssl's name of the hash."""

    secret: str
    key: str
    data: bytes
    digest: str = "sha256"


def job(
    name: str,
    namespace: str,
    labels: Mapping[str, str],
    image: str,
    wanted: Sequence[SigningRequest],
    pod: Object | None = None,
) -> MutableObject:
    """The Job as JSON. It mounts only the necessary private keys. `pod` is added to the pod's spec."""
    keys: dict[str, set[str]] = {}
    for request in wanted:
        keys.setdefault(request.secret, set()).add(request.key)
    volumes = [SCRATCH]
    for number, (secret, names) in enumerate(sorted(keys.items())):
        items = [{"key": key, "path": key} for key in sorted(names)]
        volumes.append(
            JobVolume(f"keys-{number}", f"/keys/{secret}", {"secret": {"secretName": secret, "items": items}})
        )
    arguments = [
        f"{number} {request.secret} {request.key} {request.digest} {base64.b64encode(request.data).decode()}"
        for number, request in enumerate(wanted)
    ]
    return restricted_job(
        name,
        namespace,
        {**labels, ROLE: ROLE_SIGNING},
        container=CONTAINER,
        image=image,
        script=_SCRIPT,
        arguments=arguments,
        environment={},
        memory="64Mi",
        deadline=LASTS,
        volumes=volumes,
        pod=pod,
    )


def read(lines: Iterable[str]) -> tuple[dict[int, bytes], dict[int, str]]:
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

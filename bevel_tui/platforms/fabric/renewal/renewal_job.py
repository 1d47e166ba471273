"""A Job that renews certificates at the organization's CA with the existing keys, and checks nodes.

It runs in the organization's namespace and mounts its Secrets, so no private key leaves the cluster. Its only output
is its log, with certificates and public facts. It calls the CA's API directly: `fabric-ca-client enroll` would create
new keys, and `reenroll` needs a valid certificate (hyperledger/fabric-ca: lib/serverenroll.go).
"""

from __future__ import annotations

import base64
import binascii
import json
from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.platforms.common.renewal.renewal_records import Enrolment, RenewalResults, RenewedNode
from bevel_tui.platforms.fabric.exposure.password_names import GENERATED, MOUNT_PATH
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.restricted_job import SCRATCH, JobVolume, read_reports, restricted_job
from bevel_tui.records.text.shell import read_script

#: the value of the Job's label for its purpose
ROLE_RENEWAL = "renewal"
CONTAINER = "renewal"
#: seconds to wait for one `RenewedNode`
PATIENCE = 180
#: the part of `PATIENCE` in which an orderer is asked at its pod's address, because DNS may not know its name yet
POD_PATIENCE = 15


def read(lines: Iterable[str]) -> RenewalResults:
    """The answers in a log. Other lines are skipped."""
    certificates: dict[int, bytes] = {}
    refusals: dict[int, str] = {}
    nodes: dict[str, tuple[str, tuple[Mapping[str, object], ...]]] = {}
    complete = False
    for kind, details in read_reports(lines):
        name, _, value = details.partition(" ")
        if kind == "end":
            complete = True
        elif kind == "node":
            state, _, channels = value.partition(" ")
            try:
                nodes[name] = state, tuple(json.loads(channels))
            except ValueError:
                nodes[name] = state, ()
        elif name.isdigit() and kind == "refused":
            refusals[int(name)] = value.strip()
        elif name.isdigit() and kind == "certificate":
            try:
                certificates[int(name)] = base64.b64decode(value)
            except binascii.Error:
                refusals[int(name)] = "the response contains no certificate"
    return RenewalResults(certificates, refusals, nodes, complete)


def job(
    name: str,
    namespace: str,
    labels: Mapping[str, str],
    image: str,
    tasks: Sequence[Enrolment | RenewedNode],
    *,
    ca_host: str = "",
    pod: Object | None = None,
) -> MutableObject:
    """The Job as JSON. `ca_host` is a name in the CA's certificate. `pod` is added to the pod's spec."""
    secrets = {task.secret for task in tasks if isinstance(task, Enrolment)}
    if any(isinstance(task, RenewedNode) and task.channels for task in tasks):
        secrets.add("admin-tls")
    volumes = [SCRATCH]
    if ca_host:
        only = [{"key": "tls.crt", "path": "tls.crt"}]  # never the CA's key
        volumes.append(JobVolume("ca", "/keys/ca", {"secret": {"secretName": "fabric-ca-server-certs", "items": only}}))
        volumes.append(JobVolume("passwords", MOUNT_PATH, {"secret": {"secretName": GENERATED, "optional": True}}))
    for number, secret in enumerate(sorted(secrets)):
        volumes.append(JobVolume(f"keys-{number}", f"/keys/{secret}", {"secret": {"secretName": secret}}))
    return restricted_job(
        name,
        namespace,
        {**labels, ROLE: ROLE_RENEWAL},
        container=CONTAINER,
        image=image,
        script=read_script(__file__, "renewal_job.sh"),
        arguments=[task.argument for task in tasks],
        environment={
            "CA_HOST": ca_host,
            "CA_SERVICE": f"ca.{namespace}",
            "PATIENCE": str(PATIENCE),
            "POD_PATIENCE": str(POD_PATIENCE),
        },
        memory="128Mi",
        deadline=lasts(tasks),
        volumes=volumes,
        pod=pod,
    )


def lasts(tasks: Sequence[Enrolment | RenewedNode]) -> int:
    """The Job's timeout in seconds, including two minutes for pulling its image."""
    return 120 + sum(PATIENCE + 60 if isinstance(task, RenewedNode) else 35 for task in tasks)

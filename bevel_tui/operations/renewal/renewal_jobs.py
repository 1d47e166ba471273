"""The Jobs that sign with private keys, so that these stay in their Secrets: certificates, and changes of the ledger's configuration.

Each script ends with a mark, so that a partial log is never trusted.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import partial

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.jobs import JobFailed, name_job, run_job
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.network.model import Network
from bevel_tui.operations.renewal.organization_state import OrganizationRenewal
from bevel_tui.plan.pod_settings import apply_to_job
from bevel_tui.plan.running.organization_certificates import find_preparing_container, renewal_error
from bevel_tui.platforms.common.renewal import signing_job
from bevel_tui.platforms.common.renewal.extend_certificate import LongerCertificate
from bevel_tui.platforms.common.renewal.renewal_records import CertificateChange
from bevel_tui.platforms.common.renewal.revocation_lists import RevocationList
from bevel_tui.records.labels import network_labels
from bevel_tui.records.objects import MutableObject, Object, Workload
from bevel_tui.records.restricted_job import MARK
from bevel_tui.records.steps import ObjectRef

#: maximum number of log lines to read
_LINES = 10_000
#: the role in the names of these Jobs
RENEWAL = "renewal"


async def read_job_result(access: ConnectedCluster, network: Network, job: MutableObject) -> Sequence[str]:
    """Run a Job and return its log. Raises BevelError if the Job cannot run, exceeds its deadline, or ends early."""
    workload = Workload(job)
    name, deadline = f"{workload.namespace}/{workload.name}", workload.pod_spec["activeDeadlineSeconds"]
    try:
        lines = await run_job(access, apply_to_job(network, access.name, job), deadline, tail=_LINES)
    except JobFailed as failure:
        raise renewal_error(f"Job {name} cannot run: {failure.problem.cause}") from None
    if not any(line.strip() == f"{MARK} end" for line in lines):
        raise renewal_error(f"Job {name} ended early; its last log line was: {lines[-1] if lines else '(none)'}")
    return lines


async def sign_certificates(
    access: ConnectedCluster,
    network: Network,
    secret: ObjectRef,
    wanted: Sequence[LongerCertificate | RevocationList],
    *,
    key: str = "tls.key",
    image: str,
    pod: Object,
    whose: str,
) -> list[bytes]:
    """Sign with the private key in the entry `key` of `secret`, and return the certificates (PEM) in the order of `wanted`.

    `image` and `pod` are those of the signing Job. `whose` describes the key in errors. Raises BevelError.
    """
    to_sign = [
        signing_job.SigningRequest(secret.name, key, certificate.to_sign, certificate.digest) for certificate in wanted
    ]
    job = signing_job.job(name_job(RENEWAL), str(secret.namespace), network_labels(network.name), image, to_sign, pod)
    signatures, refusals = signing_job.read(await read_job_result(access, network, job))
    try:
        return [certificate.signed(signatures[number]) for number, certificate in enumerate(wanted)]
    except (KeyError, ValueError) as error:
        reason = next(iter(refusals.values()), str(error))
        raise renewal_error(f"Could not sign with the key {whose}: {reason}") from None


async def sign_with_ca(org: OrganizationRenewal, wanted: Sequence[LongerCertificate | RevocationList]) -> list[bytes]:
    """The certificates (PEM), signed with the key of the organization's CA, in the order of `wanted`. Raises
    BevelError."""
    image, pod = await find_job_settings(org)
    secret = ObjectRef("v1", "Secret", org.own.CA_SECRET, org.namespace)
    whose = f"of the {org.organization.name} CA"
    return await sign_certificates(org.access, org.network, secret, wanted, image=image, pod=pod, whose=whose)


async def find_job_settings(org: OrganizationRenewal) -> tuple[str, MutableObject]:
    """An image with openssl, and the nodes' settings for scheduling and pulls. Raises BevelError.

    It is that of the nodes' init container, unless the platform has one for bevel-tui's pods.
    """
    container, spec = await read_preparing_container(org)
    has_own_image = org.network.platform.choose_probe_image(org.network) is not None
    return org.network.probe_image if has_own_image else str(container["image"]), select_scheduling(spec)


def select_scheduling(spec: Object, *more: str) -> MutableObject:
    """The parts of a pod's spec that decide about scheduling and pulls, and those named in `more`."""
    setting_names = ("imagePullSecrets", "nodeSelector", "tolerations", "affinity", *more)
    return {key: spec[key] for key in setting_names if spec.get(key)}


async def read_preparing_container(org: OrganizationRenewal) -> tuple[Object, Object]:
    """`find_preparing_container` for the nodes as they are now. Raises BevelError."""
    return await evaluate_in(org.access, partial(find_preparing_container, org))


async def change_ledger_configuration(org: OrganizationRenewal, change: CertificateChange) -> tuple[str, ...]:
    """Make a change in every part of the ledger's configuration that contains the certificate, and return the names
    of these parts. Parts that already have the change stay as they are. Raises BevelError."""
    return tuple(org.own.read_ledger(await run_ledger_job(org, change)))


async def run_ledger_job(org: OrganizationRenewal, change: CertificateChange) -> Sequence[str]:
    """Make the change, and return the Job's log. Raises BevelError."""
    _, pod = await find_job_settings(org)
    job = org.own.ledger_job(
        name_job(RENEWAL), org.namespace, network_labels(org.network.name), org.network, org.organization, change, pod
    )
    if job is None:
        return ()
    lines = await read_job_result(org.access, org.network, job)
    answers = org.own.read_ledger(lines)
    problems = [f"{name}: {message}" for name, (is_changed, message) in answers.items() if not is_changed]
    if problems:
        subject = "the revocations" if change.kind == "revoke" else "a new certificate"
        raise renewal_error(f"The ledger did not accept {subject} for {org.organization.name}.", *problems)
    return lines

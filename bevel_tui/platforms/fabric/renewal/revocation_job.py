"""A Job that revokes certificates at an organization's CA, so that their holders cannot request new ones with them.

A user's certificates are revoked by serial number, because a revocation by name disables the identity for ever
(hyperledger/fabric-ca: lib/serverrevoke.go).
"""

from __future__ import annotations

import json
from collections.abc import Mapping

from bevel_tui.platforms.common.renewal.renewal_records import RevocationRequest, parse_certificate
from bevel_tui.platforms.fabric.chart_facts import CA_CERTS
from bevel_tui.platforms.fabric.exposure import password_names
from bevel_tui.platforms.fabric.images import choose_ca_image
from bevel_tui.platforms.fabric.renewal.users import name_user
from bevel_tui.platforms.fabric.steps.release_builder import FabricView
from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.restricted_job import SCRATCH, JobVolume, project_secret, restricted_job
from bevel_tui.records.text.shell import read_script

_ROLE = "revocation"


def build_revocation_job(
    name: str,
    labels: Mapping[str, str],
    network: Network,
    organization: Organization,
    withdrawal: RevocationRequest,
    ca: bytes,
    pod: Object,
) -> MutableObject:
    """The Job as JSON. `ca` is the CA's certificate (PEM). `pod` is added to the pod's spec."""
    from cryptography.x509 import SubjectKeyIdentifier

    view = FabricView(network)
    namespace = view.namespace(organization)
    tasks = [f"identity {identity}" for identity in withdrawal.identities]
    tasks += [f"certificate {serial:x}" for serial in withdrawal.serials]
    for user, attributes in withdrawal.users.items():
        entries = [{"name": key, "value": value, "ecert": True} for key, value in attributes.items()]
        tasks.append(f"user {name_user(user, namespace)} {json.dumps(entries)}")
    keys = [
        project_secret(CA_CERTS, {"tls.crt": "ca.crt"}),
        project_secret(password_names.ca_admin_secret(organization), {password_names.CA_ADMIN: "password"}),
        project_secret("admin-msp", {"signcerts": "admin.crt", "keystore": "admin.key"}),
    ]
    passwords = {"secret": {"secretName": password_names.GENERATED, "optional": True}}
    key_id = parse_certificate(ca).extensions.get_extension_for_class(SubjectKeyIdentifier).value
    return restricted_job(
        name,
        namespace,
        {**labels, ROLE: _ROLE},
        container=_ROLE,
        image=choose_ca_image(network),
        script=read_script(__file__, "revocation_job.sh"),
        arguments=tasks,
        environment={
            "HOME": SCRATCH.path,
            "KEYS": "/keys",
            "PASSWORDS": password_names.MOUNT_PATH,
            "CA_ADMIN": password_names.ca_admin_name(organization),
            "CA_ADDRESS": view.ca_address(organization),
            "AFFILIATION": organization.name,
            "AUTHORITY": key_id.digest.hex(),
        },
        memory="128Mi",
        deadline=240 + 30 * len(tasks),
        volumes=(
            SCRATCH,
            JobVolume("keys", "/keys", {"projected": {"sources": keys}}),
            JobVolume("passwords", password_names.MOUNT_PATH, passwords),
        ),
        pod=pod,
    )

"""The Job that writes new certificates into Vault, from which pods and Jobs read them when they start.

It logs in with the ServiceAccount of the organization's pods, like Bevel's scripts, and changes only the certificates
in an entry. All other data is kept, including private keys (shared/charts/bevel-scripts/scripts/bevel-vault.sh).
"""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.restricted_job import SCRATCH, JobVolume, read_reports, restricted_job
from bevel_tui.records.text.shell import read_script

#: the value of the Job's role label
ROLE_VAULT = "vault-certificates"
CONTAINER = "vault-certificates"
#: environment variables of Bevel's scripts that a pod needs to reach Vault
ENVIRONMENT = ("VAULT_ADDR", "VAULT_APP_ROLE", "KUBERNETES_AUTH_PATH", "VAULT_SECRET_ENGINE", "VAULT_SECRET_PREFIX")
_LASTS = 150

SCRIPT = read_script(__file__, "vault_job.sh")


def job(
    name: str,
    namespace: str,
    labels: Mapping[str, str],
    image: str,
    tasks: Sequence[str],
    *,
    environment: Mapping[str, str],
    trust: Object | None = None,
    pod: Object | None = None,
    secrets: Sequence[str] = (),
) -> MutableObject:
    """The Job as JSON. `tasks` are from `setting_task` and `replacing_task`. `environment` has the variables in `ENVIRONMENT`.

    `trust` is the volume with Vault's CA certificate. `pod` is added to the pod's spec without changes and includes
    the ServiceAccount. `image` needs sh, curl and jq. `secrets` are those of `refer_to_secret`.
    """
    volumes = [SCRATCH]
    for number, secret in enumerate(secrets):
        volumes.append(JobVolume(f"keys-{number}", f"/keys/{secret}", {"secret": {"secretName": secret}}))
    if trust is not None:
        volumes.append(JobVolume("vaultca", "/etc/ssl/certs", trust))
    return restricted_job(
        name,
        namespace,
        {**labels, ROLE: ROLE_VAULT},
        container=CONTAINER,
        image=image,
        script=SCRIPT,
        arguments=tasks,
        environment={**environment, "TOKEN_FILE": "/var/run/secrets/kubernetes.io/serviceaccount/token"},
        memory="64Mi",
        deadline=_LASTS,
        volumes=volumes,
        pod={**(pod or {}), "automountServiceAccountToken": True},
    )


def refer_to_secret(secret: str, key: str) -> bytes:
    """What `setting_task` takes in place of a private value."""
    return f"file:/keys/{secret}/{key}".encode()


def setting_task(path: str, data: Mapping[str, bytes]) -> str:
    """The task that sets values of an entry."""
    return " ".join(["set", path, *(f"{key} {base64.b64encode(pem).decode()}" for key, pem in data.items())])


def replacing_task(path: str, pairs: Iterable[tuple[bytes, bytes]]) -> str:
    """The task that replaces certificates (old and new PEM) wherever an entry contains them, also in base64. It can
    be repeated."""
    return " ".join(["replace", path, *(base64.b64encode(pem.strip()).decode() for pair in pairs for pem in pair)])


def read_refusals(lines: Iterable[str]) -> list[str]:
    """The entries that Vault refused, with the reasons, from the Job's log."""
    return [" ".join(message.split()) for kind, message in read_reports(lines) if kind == "refused"]

"""The Job that writes new certificates to Vault, where pods and Jobs read them at startup.

Like Bevel's scripts, it logs in with the ServiceAccount of the organization's pods. It changes only the certificates in
an entry and keeps all other data, including private keys (shared/charts/bevel-scripts/scripts/bevel-vault.sh).
"""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping, Sequence

from bevel_tui.kubernetes_objects.restricted_job import JobVolume, read_reports
from bevel_tui.platforms.common.certificates.script_job import ScriptJob, mount_keys
from bevel_tui.records.objects import TOKEN_FOLDER, Object
from bevel_tui.text.shell import read_script

#: environment variables that Bevel's scripts need to reach Vault
ENVIRONMENT = ("VAULT_ADDR", "VAULT_APP_ROLE", "KUBERNETES_AUTH_PATH", "VAULT_SECRET_ENGINE", "VAULT_SECRET_PREFIX")

SCRIPT = read_script(__file__, "vault_job.sh")


def build_job(
    tasks: Sequence[str], environment: Mapping[str, str], trust: Object | None, secrets: Sequence[str]
) -> ScriptJob:
    """Build the Job that runs tasks from `setting_task` and `replacing_task`. It needs sh, curl, jq and a
    ServiceAccount token.

    `environment` contains the variables listed in `ENVIRONMENT`, `trust` is the volume with Vault's CA certificate, and
    `secrets` are the Secrets that were passed to `refer_to_secret`.
    """
    volumes = mount_keys(secrets)
    if trust is not None:
        volumes.append(JobVolume("vaultca", "/etc/ssl/certs", trust))
    variables = {**{name: environment.get(name, "") for name in ENVIRONMENT}, "TOKEN_FILE": f"{TOKEN_FOLDER}/token"}
    return ScriptJob(
        role="vault-certificates", script=SCRIPT, arguments=tasks, seconds=150, environment=variables, volumes=volumes
    )


def refer_to_secret(secret: str, key: str) -> bytes:
    """Return a reference to a Secret entry, to pass to `setting_task` instead of a private value."""
    return f"file:/keys/{secret}/{key}".encode()


def setting_task(path: str, data: Mapping[str, bytes]) -> str:
    """Return the task that sets values in a Vault entry."""
    return " ".join(["set", path, *(f"{key} {base64.b64encode(pem).decode()}" for key, pem in data.items())])


def replacing_task(path: str, pairs: Iterable[tuple[bytes, bytes]]) -> str:
    """Return an idempotent task that replaces certificates wherever they occur in a Vault entry, even if
    base64-encoded.

    `pairs` contains the old and new PEM for each certificate.
    """
    return " ".join(["replace", path, *(base64.b64encode(pem.strip()).decode() for pair in pairs for pem in pair)])


def read_refusals(lines: Iterable[str]) -> list[str]:
    """Parse the entries that Vault rejected, and the reasons, from the Job's log."""
    return [" ".join(message.split()) for kind, message in read_reports(lines) if kind == "refused"]

"""How the Jobs of a closed organization get the passwords for accounts and for Tessera's key.

The charts put a password value into a shell script without quotes, and store the password in the Secret with the key
that it protects. So the value is shell text: it generates a password in the pod, or names a variable from a Secret.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.platforms.common import release_steps
from bevel_tui.platforms.common.organizations import namespace_of, place_step
from bevel_tui.platforms.common.pod_policy import PasswordVariable
from bevel_tui.platforms.common.step_ids import keys_id, namespace_id
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import KeysStep, SecretStep, SecretValue

SECRET = "bevel-account-password"  # noqa: S105 - a name, not a secret
KEY = "password"
VARIABLE = "ACCOUNT_PASSWORD"

#: 128 random bits. The letter keeps quorum-genesis-tool from reading a number
RANDOM = "p$(od -An -N16 -tx1 /dev/urandom | tr -dc 0-9a-f)"


def _find_given(network: Network) -> SecretValue | None:
    return release_steps.unquoted_reference(read_settings(network).account_password)


def choose_value(network: Network, organization: Organization) -> SecretValue | str | None:
    """The charts' value for a password. None: their default, ``password``."""
    given = _find_given(network)
    if not organization.is_closed:
        return given
    return RANDOM if given is None else f"${{{VARIABLE}}}"


def plan_secrets(network: Network, organization: Organization) -> tuple[SecretStep, ...]:
    """The Secret with the preset's password, if the organization needs it."""
    given = _find_given(network)
    if given is None or not organization.is_closed:
        return ()
    step = release_steps.secret_step(network, organization, SECRET, ((KEY, given),))
    reason = (
        "the keys of the running nodes stay encrypted with their former password. Restore that one; or, to give only new "
        f"nodes this one, delete Secret {step.namespace}/{SECRET} and deploy again"
    )
    return (replace(step, fixed_reason=reason),)


def plan_keys(network: Network, organization: Organization, node: str, secret: str) -> KeysStep:
    """The step that creates a node's keys before its release. The preset's password protects the account's key."""
    namespace = namespace_of(network, organization)
    return KeysStep(
        id=keys_id(organization.cluster, namespace, node),
        **place_step(network, organization),
        needs=(namespace_id(organization.cluster, namespace),),
        estimate=0.1,
        name=secret,
        keys=f"{network.platform.type}-node",  # `KIND` of the platform's module `keys`
        password=_find_given(network),
    )


def list_variables(network: Network, *containers: str) -> tuple[PasswordVariable, ...]:
    """The variable with the preset's password for these containers, if the preset has one."""
    return () if _find_given(network) is None else (PasswordVariable(VARIABLE, SECRET, KEY, containers),)

"""Pass the account password and Tessera's key password to the Jobs of a closed (hardened) organization.

The charts insert the password value into a shell script unquoted, so the value can be a shell expression. That
expression either generates a password in the pod or refers to a variable that is set from a Secret. A generated
password is not lost, because the charts store it in the same Secret as the key that it protects.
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

#: 128 random bits. The leading letter stops quorum-genesis-tool from parsing it as a number
RANDOM = "p$(od -An -N16 -tx1 /dev/urandom | tr -dc 0-9a-f)"


def _find_preset_password(network: Network) -> SecretValue | None:
    return release_steps.unquoted_reference(read_settings(network).account_password)


def choose_value(network: Network, organization: Organization) -> SecretValue | str | None:
    """Return the chart value to use for a password, or None to keep the charts' default, ``password``."""
    given = _find_preset_password(network)
    if not organization.is_closed:
        return given
    return RANDOM if given is None else f"${{{VARIABLE}}}"


def plan_secrets(network: Network, organization: Organization) -> tuple[SecretStep, ...]:
    """Return the step that stores the preset's password in a Secret, if the organization needs one."""
    given = _find_preset_password(network)
    if given is None or not organization.is_closed:
        return ()
    step = release_steps.secret_step(network, organization, SECRET, ((KEY, given),))
    reason = (
        "the running nodes' keys are still encrypted with the previous password. Restore it or, to use the new password "
        f"for new nodes only, delete Secret {step.namespace}/{SECRET} and deploy again"
    )
    return (replace(step, fixed_reason=reason),)


def plan_keys(network: Network, organization: Organization, node: str, secret: str) -> KeysStep:
    """Return the step that creates a node's keys before its release is installed.

    The account's key is encrypted with the preset's password.
    """
    namespace = namespace_of(network, organization)
    return KeysStep(
        id=keys_id(organization.cluster, namespace, node),
        **place_step(network, organization),
        needs=(namespace_id(organization.cluster, namespace),),
        estimate=0.1,
        name=secret,
        keys=f"{network.platform.type}-node",  # must match `KIND` in the platform's `keys` module
        password=_find_preset_password(network),
    )


def list_variables(network: Network, *containers: str) -> tuple[PasswordVariable, ...]:
    """Return the variable that passes the preset's password to `containers`, if the preset sets one."""
    return () if _find_preset_password(network) is None else (PasswordVariable(VARIABLE, SECRET, KEY, containers),)

"""Plan the random passwords of closed organizations (``exposure: closed``).

The passwords are generated during deployment, so a plan only refers to the Secret that holds them.
"""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.platforms.common.organizations import namespace_of, place_step
from bevel_tui.platforms.common.step_ids import namespace_id, secret_id
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import Password, PasswordsStep


def plan_passwords(
    network: Network,
    organization: Organization,
    secret_name: str,
    passwords: Iterable[Password | str],
    *,
    protects_keys: bool = False,
) -> PasswordsStep:
    """Return the step that generates an organization's passwords.

    A plain string in `passwords` is short for ``Password(key)``, a password with no former value to fall back on.
    """
    namespace = namespace_of(network, organization)
    return PasswordsStep(
        **place_step(network, organization),
        id=secret_id(organization.cluster, namespace, secret_name),
        needs=(namespace_id(organization.cluster, namespace),),
        estimate=0.1,
        name=secret_name,
        passwords=tuple(Password(password) if isinstance(password, str) else password for password in passwords),
        protects_keys=protects_keys,
    )

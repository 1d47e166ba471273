"""Plan the steps that confirm chain rule changes. See `chain_rules` for the design.

All confirmation Secrets of a proposed change depend on the same steps, so a run writes them at the same moment. Writing
them from Jobs would require a pod in each cluster, and could fail in some clusters but not in others. The Jobs that are
planned here only wait for the first blocks under the new rules.

In later runs, the confirmations are ordinary Secrets in the plan, which new, restored and resumed nodes receive before
they start. This module does no I/O.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.platforms.besu import membership
from bevel_tui.platforms.besu.chain_rules import CONFIRMATION, CONFIRMED_KEY, RuleChange, estimate_delay
from bevel_tui.platforms.besu.history import read_history
from bevel_tui.platforms.besu.membership_chart import CHART
from bevel_tui.platforms.besu.versions import read_settings
from bevel_tui.platforms.common import release_steps
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import secret_id
from bevel_tui.platforms.ethereum.names import releases
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ReleaseStep, SecretStep, Step


def add_confirmations(network: Network, recorded_state: PermanentFacts | None, steps: Sequence[Step]) -> list[Step]:
    """Return `steps` plus the steps that confirm the chain's rule changes."""
    changes = read_history(recorded_state).changes
    if recorded_state is None or not changes:
        return list(steps)
    latest = changes[-1]
    planned = _add_secrets(network, changes, steps)
    # Departing validators do not receive the change, so they must be voted out before it takes effect.
    earlier = [step for step in steps if _has_chart(step, "besu-node", CHART)]
    needs: tuple[str, ...] = ()
    if latest.state == "proposed":
        proposed = [
            _plan_first_confirmation(network, owner, latest, _list_ids(earlier)) for owner in network.organizations
        ]
        planned += proposed
        needs = _list_ids([*earlier, *proposed])
    timeout = 2 * estimate_delay(read_settings(recorded_state.founding), changes[:-1], latest)
    for organization in network.organizations:
        job = _plan_job(network, organization, latest, needs or _list_own_ids(earlier, organization.name))
        # A node that joins later may need hours to sync the ledger.
        planned.append(membership.without_wait(job) if latest.state == "reached" else replace(job, waits_up_to=timeout))
    return planned


def _add_secrets(network: Network, changes: Sequence[RuleChange], steps: Sequence[Step]) -> list[Step]:
    """Prepend the Secrets of already confirmed changes to `steps`.

    Each node is made to depend on the Secrets of its organization.
    """
    confirmations = [
        _plan_confirmation(network, organization, change)
        for organization in network.organizations
        for change in changes
        if change.state != "proposed"
    ]
    planned: list[Step] = [*confirmations]
    for step in steps:
        own_ids = _list_own_ids(confirmations, step.organization) if _has_chart(step, "besu-node") else ()
        planned.append(replace(step, needs=(*step.needs, *own_ids)) if own_ids else step)
    return planned


def _has_chart(step: Step, *charts: str) -> bool:
    return isinstance(step, ReleaseStep) and step.chart in charts


def _list_ids(steps: Sequence[Step]) -> tuple[str, ...]:
    return tuple(step.id for step in steps)


def _list_own_ids(steps: Sequence[Step], organization: str | None) -> tuple[str, ...]:
    return tuple(step.id for step in steps if step.organization == organization)


def _plan_confirmation(network: Network, organization: Organization, change: RuleChange) -> SecretStep:
    """Plan the Secret that confirms a change in one organization.

    The Secret is retained along with the volumes, so that a stopped network keeps its record of the rule change.
    """
    step = release_steps.secret_step(network, organization, change.secret, ((CONFIRMED_KEY, "yes"),))
    return replace(step, fixed_reason="a chain rule change cannot be withdrawn")


def _plan_first_confirmation(
    network: Network, organization: Organization, change: RuleChange, needs: tuple[str, ...]
) -> SecretStep:
    """Plan the Secret that confirms a newly proposed change.

    The step ID omits the time of the change, because that time is recomputed once the run holds the Lease.
    """
    step = _plan_confirmation(network, organization, change)
    step_id = secret_id(step.cluster, str(step.namespace), "new-rules")
    return replace(step, id=step_id, needs=needs, too_late_at=change.confirm_by)


def _plan_job(network: Network, organization: Organization, change: RuleChange, needs: tuple[str, ...]) -> ReleaseStep:
    environment = {
        "SECRET": change.secret,
        "CONFIRM_BY": str(change.confirm_by),
        "CHANGE_TIME": str(change.time),
        "CHANGE_BLOCK": str(change.block),
        "URLS": membership.join_urls(network, organization, releases(network, organization)[1:]),
    }
    step = membership.plan_job(network, organization, CONFIRMATION, {"environment": environment}, needs)
    return membership.finish_job(replace(step, about="wait for a block that follows the new rules"))

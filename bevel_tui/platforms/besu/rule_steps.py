"""The steps that confirm the changes of a chain's rules. `chain_rules` explains the design. Pure.

While a change is proposed, its Jobs wait for the nodes of all organizations, and create the confirmations. Afterwards the
confirmations are ordinary Secrets of the plan, which new, restored and resumed nodes get before they start.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.platforms.besu import membership
from bevel_tui.platforms.besu.chain_rules import CONFIRMATION, CONFIRMED_KEY, RuleChange
from bevel_tui.platforms.besu.membership_chart import CHART
from bevel_tui.platforms.besu.names import releases
from bevel_tui.platforms.common import release_steps
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import ReleaseStep, Step


def add_confirmations(
    network: Network, steps: Sequence[Step], changes: Sequence[RuleChange], account: str
) -> list[Step]:
    """Return the steps with those for the confirmations. `account` is the ServiceAccount of the namespaces."""
    if not changes:
        return list(steps)
    confirmations = [
        release_steps.secret_step(network, organization, change.secret, ((CONFIRMED_KEY, "yes"),))
        for organization in network.organizations
        for change in changes
        if change.state != "proposed"
    ]
    planned: list[Step] = [*confirmations]
    for step in steps:
        is_node = isinstance(step, ReleaseStep) and step.chart == "besu-node"
        own_ids = [secret.id for secret in confirmations if is_node and secret.organization == step.organization]
        planned.append(replace(step, needs=(*step.needs, *own_ids)) if own_ids else step)
    # validators that leave do not get the change, so they must be voted out before it
    earlier = [step for step in steps if isinstance(step, ReleaseStep) and step.chart in ("besu-node", CHART)]
    return planned + [_plan_job(network, one, changes[-1], earlier, account) for one in network.organizations]


def _plan_job(
    network: Network, organization: Organization, change: RuleChange, earlier: Sequence[ReleaseStep], account: str
) -> ReleaseStep:
    environment = {
        "SECRET": change.secret,
        "CONFIRM_BY": str(change.confirm_by),
        "CHANGE_TIME": str(change.time),
        "URLS": membership.join_urls(network, organization, releases(network, organization)[1:]),
    }
    needs = tuple(step.id for step in earlier if change.state == "proposed" or step.organization == organization.name)
    step = membership.plan_job(network, organization, CONFIRMATION, {"environment": environment}, account, needs)
    step = membership.finish_job(replace(step, about="confirm the new rules, and wait for a block that follows them"))
    # a node that joins later may need hours to download the ledger
    return membership.without_wait(step) if change.state == "reached" else replace(step, waits_up_to=2 * change.room)

"""The decision of `renew`: which certificates are due, and whether they can be renewed now."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bevel_tui.network.model import Network
from bevel_tui.operations.renewal.decide.certificate_secrets import CertificateSecret, find_due_secrets
from bevel_tui.operations.renewal.decide.due_certificates import RenewalScope, list_due_organizations
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.organization_certificates import OrganizationCertificates, find_preparing_container
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.platforms.registry import platform
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import Step


@dataclass(frozen=True, slots=True)
class RenewalProposal:
    """A ledger with CAs has `organizations`. The others have `secrets` whose own keys sign their certificates."""

    network: Network
    steps: tuple[Step, ...]
    organizations: tuple[OrganizationCertificates, ...] = ()
    secrets: tuple[CertificateSecret, ...] = ()
    #: certificates that expire soon, and that nothing can renew
    unrenewable: tuple[Renewal, ...] = ()

    def list_reports(self) -> Iterator[Renewal]:
        """What is due, and what cannot be renewed."""
        for organization in self.organizations:
            yield from organization.list_reports()
        for secret in self.secrets:
            lack = (
                f"it does not contain {', '.join(secret.lacks)}, so clients reject the server" if secret.lacks else ""
            )
            yield secret.report("due", "resuming an interrupted renewal" if secret.before else lack)
        yield from self.unrenewable


def list_due_renewals(proposal: Proposal, scope: RenewalScope) -> RenewalProposal:
    """What is due in this operator's organizations. Raises BevelError."""
    network = proposal.network
    running = proposal.running
    if platform(network.platform.type).renewal() is not None:
        return RenewalProposal(network, proposal.plan.steps, list_due_organizations(network, running, scope))
    secrets, unrenewable = find_due_secrets(network, running, scope)
    return RenewalProposal(network, proposal.plan.steps, secrets=tuple(secrets), unrenewable=tuple(unrenewable))


def decide_renewal(proposal: Proposal, scope: RenewalScope) -> RenewalProposal:
    """As `list_due_renewals`, but raises BevelError if an organization with due certificates is stopped."""
    renewal = list_due_renewals(proposal, scope)
    due = [organization for organization in renewal.organizations if organization.due or organization.ca_due]
    apply_to_each(lambda organization: find_preparing_container(organization, proposal.running), due)
    return renewal

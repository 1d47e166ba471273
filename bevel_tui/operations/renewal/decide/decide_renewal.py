"""Decide which certificates are due for `renew`, and whether they can be renewed now."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from bevel_tui.network.model import Network
from bevel_tui.operations.renewal.decide.certificate_secrets import CertificateSecret, find_due_secrets
from bevel_tui.operations.renewal.decide.due_certificates import RenewalScope, list_due_organizations
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.observed_state import apply_to_each
from bevel_tui.plan.observed.organization_certificates import OrganizationCertificates, find_preparing_container
from bevel_tui.platforms.registry import platform
from bevel_tui.records.renewal import Renewal
from bevel_tui.records.steps import Step


@dataclass(frozen=True, slots=True)
class RenewalProposal:
    """The certificates to renew.

    `organizations` is set for ledgers that have CAs. For other ledgers, `secrets` lists the Secrets with self-signed
    certificates.
    """

    network: Network
    steps: tuple[Step, ...]
    organizations: tuple[OrganizationCertificates, ...] = ()
    secrets: tuple[CertificateSecret, ...] = ()
    #: certificates that expire soon but cannot be renewed
    unrenewable: tuple[Renewal, ...] = ()

    def list_reports(self) -> Iterator[Renewal]:
        """Yield a report for each certificate that is due or cannot be renewed."""
        for organization in self.organizations:
            yield from organization.list_reports()
        for secret in self.secrets:
            reason = ""
            if secret.before:
                reason = "resuming an interrupted renewal"
            elif secret.missing_names:
                reason = f"it is not valid for {', '.join(secret.missing_names)}, so clients reject the server"
            yield secret.report("due", reason)
        yield from self.unrenewable


def list_due_renewals(proposal: Proposal, scope: RenewalScope) -> RenewalProposal:
    """Return the renewals that are due in the managed organizations. Raises BevelError."""
    network = proposal.network
    running = proposal.running
    if platform(network.platform.type).renewal() is not None:
        return RenewalProposal(network, proposal.plan.steps, list_due_organizations(network, running, scope))
    secrets, unrenewable = find_due_secrets(network, running, scope)
    return RenewalProposal(network, proposal.plan.steps, secrets=tuple(secrets), unrenewable=tuple(unrenewable))


def decide_renewal(proposal: Proposal, scope: RenewalScope) -> RenewalProposal:
    """Return the renewals that are due.

    Unlike `list_due_renewals`, raise BevelError if an affected organization is stopped.
    """
    renewal = list_due_renewals(proposal, scope)
    due = [organization for organization in renewal.organizations if organization.due or organization.ca_due]
    apply_to_each(lambda organization: find_preparing_container(organization, proposal.running), due)
    return renewal

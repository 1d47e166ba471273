"""Detect a CA whose hostname changes between two attempts at a first deployment.

Until the genesis exists, the preset may change freely. But a CA keeps the certificate from its first start, so no node
could enrol after a change of the gateway or the domain.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.operations.deploy.admission.planned_workloads import PlannedRelease
from bevel_tui.plan.decide.obstacle import make_problem
from bevel_tui.plan.decide.proposal import DecidedProposal
from bevel_tui.plan.observed.organization_certificates import read_organization
from bevel_tui.plan.observed.stored_records import find_applied_network
from bevel_tui.platforms.common.certificates.enrolment_records import read_dns_names
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import ANY_PRESET, bevel_tui_command
from bevel_tui.records.problem import Problem


def check_ca_hostnames(proposal: DecidedProposal, cluster: str, releases: Sequence[PlannedRelease]) -> list[Problem]:
    """Return an obstacle if a CA from an earlier attempt has no certificate for its planned hostname."""
    network = proposal.network
    running = proposal.running
    if proposal.former_state is not None or not releases or network.has_undecided_domains:
        return []
    attempted = find_applied_network(network.name, running.records.values())
    if attempted is None or attempted.platform.type != network.platform.type:
        return []
    enrolment = platform(network.platform.type).enrolment()
    if enrolment is None:
        return []
    former_hosts = {each.name: enrolment.name_ca_host(attempted, each) for each in attempted.organizations}
    for organization in proposal.own_organizations:
        host = enrolment.name_ca_host(network, organization)
        former_host = former_hosts.get(organization.name, host)
        if organization.cluster != cluster or host == former_host:
            continue
        certificate = read_organization(network, organization, running).known.ca
        names = read_dns_names(certificate) if certificate else ()
        if former_host in names and host not in names:
            cause = f"an unfinished deployment created {organization.name}'s CA for {former_host}, so nodes cannot enrol at {host}"
            remedy = (
                "The network has no genesis yet. Undo the change, or delete the unfinished network and its keys before you "
                f"deploy again: {bevel_tui_command(ANY_PRESET, 'destroy --purge-data').spell()}"
            )
            return [make_problem("TLS-NAMES", cause, remedy).at_step(cluster, releases[0].step.id)]
    return []

"""Examine the loss of a single object, so that `lost_keys` can offer a way forward that keeps the ledger."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.network.changes.change_rules import list_effects
from bevel_tui.network.changes.permanent_facts import predict_facts
from bevel_tui.network.ledger.services import list_ledger_nodes, list_services
from bevel_tui.network.model import Network, Organization
from bevel_tui.plan.decide.proposal import DraftProposal
from bevel_tui.plan.observed import fingerprints, stored_records
from bevel_tui.plan.observed.handoff_copies import find_handoff_copy
from bevel_tui.plan.observed.mounted_objects import find_mounted, read_secret_data
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.certificates.enrolment_records import read_public_key
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep, Step

#: the preset field that counts the nodes of each voting role
_COUNT_FIELDS = {"orderer": "orderers", "validator": "validators"}


def offer_voter_replacement(proposal: DraftProposal, recorded_state: PermanentFacts, loss: Effect) -> Effect:
    """Return the loss of a node's key, marked if the other voters can remove that node and admit a new one.

    A preset only has node counts, so this is limited to the organization's last voter.
    """
    network = recorded_state.applied
    organization = next(each for each in network.organizations if each.name == loss.organization)
    voters = [release for release in releases(network, organization) if release.role in _COUNT_FIELDS]
    if not voters or voters[-1].name != loss.words["release"]:
        return loss
    if len(voters) == 1 and organization is network.organizations[0]:
        return loss  # the founder needs a voter
    voter = voters[-1]
    others = {
        node
        for node in list_ledger_nodes(network)
        if (node.organization, node.release) != (organization.name, voter.name)
    }
    if not all(service.quorum.is_met(others) for service in list_services(network) if service.kind == "consensus"):
        return loss
    field = _COUNT_FIELDS[voter.role]
    smaller = _set_count(network, organization, field, len(voters) - 1)
    if not _can_deploy_without_key(proposal, recorded_state, smaller, loss):
        return loss
    words = {**loss.words, "field": field, "count": str(len(voters)), "fewer": str(len(voters) - 1)}
    return replace(loss, code="voter-replaceable", name=voter.name, words=words)


def _set_count(network: Network, organization: Organization, field: str, count: int) -> Network:
    record = platform(network.platform.type)
    roles = organization.nodes(record.roles_field, record.roles)
    changed = organization.model_copy(update={record.roles_field: roles.model_copy(update={field: count})})
    organizations = tuple(changed if each is organization else each for each in network.organizations)
    return network.model_copy(update={"organizations": organizations})


def _can_deploy_without_key(
    proposal: DraftProposal, recorded_state: PermanentFacts, smaller: Network, loss: Effect
) -> bool:
    """Return whether the ledger allows the change to `smaller`, and no remaining release waits for the lost Secret."""
    try:
        if any(effect.is_guarded for effect in list_effects(recorded_state, smaller)):
            return False
        plan = proposal.command.planner(smaller, predict_facts(recorded_state, smaller))
    except BevelError:  # the platform does not allow so few nodes
        return False
    steps = select_releases(plan.steps, loss.organization)
    return all(product.ref.name != loss.words["secret"] for step in steps for product in step.produces)


def list_lost_config_maps(proposal: DraftProposal, step: ReleaseStep, steps: Sequence[Step]) -> list[str]:
    """Return the names of a release's deleted ConfigMaps that a deployment can neither copy nor derive."""
    running = proposal.running
    derived = platform(proposal.network.platform.type).derived_config_maps
    names = []
    for product in step.produces:
        if product.ref.kind != "ConfigMap" or not product.keep or (derived and derived.source(product.ref.name)):
            continue
        if running.find(step.cluster, product.ref) is not None:
            continue
        pods = running.namespace(step.cluster, step.namespace).pods
        if not (find_mounted(step.cluster, pods, product) or find_handoff_copy(running, steps, step.cluster, product)):
            names.append(product.ref.name)
    return names


def find_foreign_authority(proposal: DraftProposal, organization: Organization, steps: Sequence[Step]) -> str | None:
    """Return the name of the CA's Secret if the organization has certificates from a different CA key.

    Fabric's CA creates a new key if it starts without its Secret. [fabric-ca-server/templates/statefulset.yaml]
    """
    secrets = read_secret_data(proposal.namespace_of(organization).secrets)
    for step in select_releases(steps, organization.name):
        for product in step.produces:
            if product.reissue is None:
                continue
            issuer = secrets.get(product.ref.name, {}).get(product.reissue.authority_key, b"")
            if _has_other_key(secrets.get(product.reissue.authority, {}), issuer):
                return product.reissue.authority
    return None


def _has_other_key(authority: Mapping[str, bytes], issuer: bytes) -> bool:
    certificate = authority.get("tls.crt", b"")
    try:
        return certificate.strip() != issuer.strip() and read_public_key(certificate) != read_public_key(issuer)
    except ValueError:  # one of them is missing
        return False


def has_key_changed(proposal: DraftProposal, organization: Organization, secret: str) -> bool:
    """Return whether a Secret has a different key than it had after the last deployment."""
    recorded = stored_records.load_recorded_fingerprints(proposal.running.records).get(organization.name, {})
    secrets = map(KubeObject, proposal.namespace_of(organization).secrets)
    return fingerprints.contradicts(recorded, (each for each in secrets if each.name == secret))

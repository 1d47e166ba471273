"""Find problems in the clusters that block any deployment of a network, regardless of changes to its preset.

`deploy`, `plan --diff`, `check`, `status` and `diagnose` all pass this same list to `loss_gate`, so they cannot
disagree.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from bevel_tui.network.model import Organization
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.gate.destructive_changes import starts_new_ledger
from bevel_tui.plan.decide.gate.gate_table import Refusal
from bevel_tui.plan.decide.proposal import PlannedProposal
from bevel_tui.plan.decide.recovery import second_ledger
from bevel_tui.plan.decide.recovery.empty_starts import list_empty_starts
from bevel_tui.plan.observed import fingerprints, stored_records
from bevel_tui.plan.observed.observed_state import ObservedState, apply_to_each, collect_each
from bevel_tui.plan.observed.placement import Standing
from bevel_tui.plan.observed.recorded_state_loader import list_other_recorded_states
from bevel_tui.plan.removal_order import step_object
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.registry import platform
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.commands import kubectl
from bevel_tui.records.effects import GENESIS, Effect, Fact
from bevel_tui.records.labels import NETWORK, STOPPED, UNFINISHED, is_ours
from bevel_tui.records.objects import KubeObject, Object, Workload
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step
from bevel_tui.text.shell import quoted

#: the `CheckResult.code` for each refused action; any other action is reported as a loss
_CODES = {
    "use-genesis": "ledger-refused-genesis",
    "use-unfinished": "ledger-interrupted-backup",
    "rename-cluster": "ledger-other-cluster",
    "use-cluster": "ledger-other-cluster",
    "use-ledger": "ledger-other-cluster",
    "use-data": "ledger-other-keys",
}


def list_state_effects(proposal: PlannedProposal) -> list[Effect]:
    """Return the effects of using the data that is in the clusters, and of recreating the data that is lost."""
    retired = proposal.running.placement.select(Standing.RETIRED)  # their keys have moved, and are not lost
    effects = [loss for loss in proposal.last.losses if loss.cluster not in retired]
    if starts_new_ledger(
        proposal.effects
    ):  # a new ledger needs nothing from the previous one, but it still needs the right clusters
        effects = [replace(each, consents=each.consents | {GENESIS}) if each.name else each for each in effects]
    effects += _list_refused_genesis(proposal)
    own = [each for each in proposal.own_organizations if each.cluster not in proposal.running.namesakes]
    effects += collect_each(lambda organization: _list_uses(proposal, organization), own)
    if proposal.refusals or loss_gate.evaluate(effects, proposal.command.allowed):
        return effects  # a restore may also bring the volumes back
    new_ledgers = second_ledger.list_new_ledgers(proposal)
    # the rules against a second ledger have already asked about the blocks
    losses = [loss for loss in list_empty_starts(proposal) if not (new_ledgers and loss.code == "blocks")]
    return [*effects, *new_ledgers, *losses]


def describe_as_checks(proposal: PlannedProposal) -> list[CheckResult]:
    """Return a failed check for each refusal that is caused by the network's state."""
    network = proposal.network.name
    return [_describe_as_check(refusal, network) for refusal in proposal.refusals if refusal.is_about_state]


def _describe_as_check(refusal: Refusal, network: str) -> CheckResult:
    organization = refusal.effect.organization
    code = _CODES.get(refusal.effect.action, "ledger-lost-organization")
    if refusal.effect.action == "begin-ledger" and refusal.effect.name != GENESIS:  # the backup is already restored
        code = "ledger-older-volumes"
    facts = {"network": network, "organization": organization, "namespace": refusal.effect.namespace}
    if "secret" in refusal.effect.words:
        facts["object"] = refusal.effect.words["secret"]
    return CheckResult(
        id="ledger-organizations",
        cluster=refusal.effect.cluster,
        target=f"organization {organization}" if organization else f"network {network}",
        status="failed",
        summary=refusal.fill(refusal.row.message).rstrip("."),
        code=code,
        evidence=(refusal.reason,),
        facts=facts,
    ).with_advice(refusal.advice)


def _list_refused_genesis(proposal: PlannedProposal) -> list[Effect]:
    """Return an effect if the nodes reject the genesis, since a deployment would wait for them indefinitely."""
    if proposal.former_state is None:
        return []
    running = proposal.running
    founding = proposal.former_state.founding
    first = founder(founding)
    record = platform(founding.platform.type)
    if record.genesis_refusal is None or first.cluster not in running.clusters:
        return []
    namespace = namespace_of(founding, first)
    genesis = running.view(first.cluster, ObjectRef("v1", "ConfigMap", f"{record.name}-genesis", namespace))
    reason = record.genesis_refusal(genesis.data)
    if reason is None:
        return []
    if any(node.ready_replicas for node in running.namespace(first.cluster, namespace).stateful_sets):
        return []
    use = _describe_use(proposal, first)
    return [replace(use, action="use-genesis", subject=reason, consents=frozenset({GENESIS}), name=GENESIS)]


def _describe_use(proposal: PlannedProposal, organization: Organization) -> Effect:
    namespace = namespace_of(proposal.network, organization)
    return Effect(
        action="use-data",
        subject=f"{organization.cluster}/{namespace}",
        cluster=organization.cluster,
        namespace=namespace,
        organization=organization.name,
        words={
            "network": proposal.network.name,
            "context": quoted(proposal.running.clusters[organization.cluster].context),
        },
    )


def _list_uses(proposal: PlannedProposal, organization: Organization) -> list[Effect]:
    """Return the effects of starting an organization's nodes with the data that is already in its namespace."""
    running = proposal.running
    use = _describe_use(proposal, organization)
    claims = running.list(use.cluster, "v1", "PersistentVolumeClaim", use.namespace)
    effects = list(_list_unfinished_uses(running, use, claims))
    use = replace(use, consents=frozenset({organization.name, GENESIS}), name=organization.name)
    expected = [fingerprints.read_mark(claim)[1] for claim in claims]
    if _is_recorded(proposal, organization):
        expected.append(stored_records.load_recorded_fingerprints(running.records).get(organization.name, {}))
    else:
        use = replace(use, owner=find_other_owner(proposal, organization))
    if any(fingerprints.contradicts(keys, proposal.namespace_of(organization).secrets) for keys in expected if keys):
        use = replace(use, facts=Fact.CONTRADICTS_RECORDS)
    return [*effects, use]


def _list_unfinished_uses(running: ObservedState, use: Effect, claims: Iterable[Object]) -> Iterator[Effect]:
    """Yield effects for the incomplete volumes and stopped nodes left by an interrupted restore or backup."""
    unfinished = [claim.name for claim in map(KubeObject, claims) if UNFINISHED in claim.labels]
    if unfinished:
        yield replace(use, action="use-unfinished", subject=", ".join(unfinished), facts=Fact.OTHER_CONTENT)
    sets = running.list(use.cluster, "apps/v1", "StatefulSet", use.namespace, labels=STOPPED)
    stopped = " ".join(f"statefulset/{node.name}" for node in map(Workload, sets) if node.replicas == 0)
    if stopped:
        scale = kubectl(use.namespace, f"scale --replicas=1 {stopped}")
        command = scale.for_context(running.clusters[use.cluster].context)
        yield replace(use, action="use-unfinished", subject=stopped, remedy=advise(command))


def _is_recorded(proposal: PlannedProposal, organization: Organization) -> bool:
    """Return whether the network's records list the organization in its current cluster and namespace."""
    recorded_state = proposal.former_state
    joined = recorded_state.joined.get(organization.name) if recorded_state is not None else None
    if joined is None or joined.cluster != organization.cluster:
        return False
    return namespace_of(proposal.network, joined) == namespace_of(proposal.network, organization)


def find_other_owner(proposal: PlannedProposal, organization: Organization) -> str:
    """Return the name of another network that owns the keys or volumes an organization would use, or "".

    The fingerprints on the data identify its network. Without fingerprints, the namespace's label identifies the
    network that created the namespace. The label is not conclusive, because networks can share a namespace and users
    can create namespaces themselves, so the founding records settle any unclear cases.
    """
    network = proposal.network.name
    manifest = proposal.namespace_of(organization).manifest
    if manifest is None or organization.state != "new":
        return ""
    marked_networks = _find_marked_networks(proposal, organization)
    if marked_networks:
        return "" if network in marked_networks else min(marked_networks)
    if is_ours(manifest, network):
        return ""
    creator = KubeObject(manifest).labels.get(NETWORK, "") if is_ours(manifest) else ""
    owner = _choose_owner(proposal, organization, creator)
    return owner if owner and has_data(proposal.running, proposal.plan.steps, organization) else ""


def _choose_owner(proposal: PlannedProposal, organization: Organization, creator: str) -> str:
    """Return the other network whose records claim the namespace. `creator` comes from the namespace's label."""
    namespace = proposal.namespace_of(organization)
    claimants = [
        recorded_state.founding.name
        for recorded_state in list_other_recorded_states(proposal.running, organization.cluster)
        if recorded_state.founding.platform.type == proposal.network.platform.type
        and namespace.name
        in {namespace_of(recorded_state.founding, joined) for joined in recorded_state.joined.values()}
    ]
    if _is_recorded(proposal, organization):
        return creator if creator in claimants else ""
    if any(revisions[-1].network == proposal.network.name for revisions in namespace.releases.values()):
        return ""
    return creator or next(iter(claimants), "")


def _find_marked_networks(proposal: PlannedProposal, organization: Organization) -> set[str]:
    """Return the networks named in the fingerprints on the keys and claims that an organization would use."""
    running = proposal.running
    namespace = proposal.namespace_of(organization)
    claims = running.list(namespace.cluster, "v1", "PersistentVolumeClaim", namespace.name)
    data_objects = map(KubeObject, (*namespace.secrets, *claims))
    networks: dict[ObjectRef, str] = {}
    for obj in data_objects:
        network = fingerprints.read_mark(obj)[0]
        if network:
            networks[obj.ref] = network
    own_refs: set[ObjectRef | None] = set()
    for step in proposal.plan.steps if networks else ():
        if step.organization == organization.name:
            own_refs.add(step_object(step))
            if isinstance(step, ReleaseStep):
                own_refs.update(running.claims_of(step), (product.ref for product in step.produces))
    return {network for ref, network in networks.items() if ref in own_refs}


def has_data(running: ObservedState, steps: Iterable[Step], organization: Organization) -> bool:
    """Return whether any of an organization's releases has volumes or keys."""
    return any(apply_to_each(running.has_data, (step for step in steps if step.organization == organization.name)))

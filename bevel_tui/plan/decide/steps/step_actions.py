"""Comparison of the plan with the clusters, which decides what each step does. `plan --diff` shows the result."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from dataclasses import replace

from bevel_tui.plan.decide.decision import NOTHING, Decision
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.decide.repair_table import TABLE, find_situation, hooks_of
from bevel_tui.plan.decide.steps import foreign_releases
from bevel_tui.plan.decide.steps.adopted_release_values import KEPT, decide_kept_release, keeps_values
from bevel_tui.plan.decide.steps.installed_release import compare_release
from bevel_tui.plan.decide.steps.manual_changes import changed_workload, is_in_manifest
from bevel_tui.plan.decide.steps.secret_variables import has_old_secrets
from bevel_tui.plan.ownership import acting_in
from bevel_tui.plan.private_material_filter import extract, recode_data
from bevel_tui.plan.producers import find_producer, list_private_keys
from bevel_tui.plan.running.gateway_service import find_gateway_service
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.plan.running.running_cluster import RunningCluster
from bevel_tui.plan.running.step_questions import (
    GivenSecrets,
    ImportedSource,
    ZoneChange,
)
from bevel_tui.records.errors import BevelError
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS, announced, list_names
from bevel_tui.records.kubernetes.readiness import (
    balancer_addresses,
    has_readiness_rule,
    is_being_deleted,
    is_complete,
    judge_readiness,
)
from bevel_tui.records.labels import is_ours
from bevel_tui.records.located_chart import Located
from bevel_tui.records.objects import Object
from bevel_tui.records.problem import Problem
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import (
    AddressStep,
    DnsStep,
    HandoffStep,
    KeysStep,
    NamespaceStep,
    ObjectRef,
    PasswordsStep,
    ReleaseStep,
    SecretStep,
    Step,
)


def list_own_steps(proposal: Proposal) -> list[Step]:
    """Return the steps that this operator carries out."""
    return [
        s for s in proposal.plan.steps if s.managed and all(name in proposal.running.clusters for name in acting_in(s))
    ]


def decide_steps(
    proposal: Proposal, steps: Sequence[Step], charts: Mapping[str, Located], known: Mapping[str, Decision]
) -> dict[str, Decision]:
    """Return the `known` decisions of other steps, and one for each of `steps` that can change something.

    `charts` are those of the releases, by step. Raises BevelError.
    """
    observed = {name: RunningCluster(proposal.running, name) for name in proposal.running.clusters}
    decisions = dict(known)

    def decide_alone(step: Step) -> Decision | None:
        if isinstance(step, ReleaseStep):
            return _decide_release(proposal, observed, step, charts[step.id])
        return (
            _decide_object(proposal, observed, step)
            if isinstance(step, NamespaceStep | SecretStep | KeysStep)
            else None
        )

    def decide_after_releases(step: Step) -> Decision | None:
        if isinstance(step, HandoffStep) and step.target_object is not None and step.crossing != "export":
            return _decide_handoff_object(proposal, observed, step, step.target_object, decisions)
        if isinstance(step, DnsStep) and (step.update or step.mode == "external-dns"):
            return _decide_dns(proposal, step, decisions)
        return None

    for decide_step in (decide_alone, decide_after_releases):
        for step, decision in zip(steps, apply_to_each(decide_step, steps), strict=True):
            if decision is not None:
                # in the order of the plan, because a release waits if the source of a followed file will change
                decisions[step.id] = (
                    _defer_for_sources(proposal, step, decision, decisions)
                    if isinstance(step, ReleaseStep)
                    else decision
                )
    left_alone = [s for s in steps if s.organization in proposal.command.left_alone and not isinstance(s, HandoffStep)]
    return decisions | {step.id: NOTHING for step in left_alone if step.id in decisions}


def _decide_dns(proposal: Proposal, step: DnsStep, decisions: Mapping[str, Decision]) -> Decision:
    gateway = next(s for s in proposal.plan.steps if isinstance(s, AddressStep) and s.id == step.address_step)
    service = find_gateway_service(proposal.running, gateway)
    if step.update is None:
        return _decide_annotation(proposal, step, gateway, service, decisions)
    return _decide_records(proposal, step, gateway, service)


def _decide_annotation(
    proposal: Proposal,
    step: DnsStep,
    gateway: AddressStep,
    service: Object | None,
    decisions: Mapping[str, Decision],
) -> Decision:
    """Decide whether the annotation for external-dns must change on the gateway's Service."""
    for release in proposal.plan.steps:
        is_gateway = isinstance(release, ReleaseStep) and release.namespace == gateway.service.namespace
        if is_gateway and release.id in decisions and decisions[release.id].changes:
            return NOTHING  # Helm sets the annotation
    if service is None and not step.annotate:
        return NOTHING  # likewise
    announced_names = [{name.strip(".") for name in announced(service, annotation)} for annotation in ANNOTATIONS]
    missing_names = [
        name for name in list_names(step.domain, step.hosts) if not all(name in each for each in announced_names)
    ]
    if not missing_names:
        return NOTHING
    cause = f"{gateway.title} is missing the names {', '.join(missing_names)} for external-dns"
    return Decision("update", cause, ready=False)


def _decide_records(proposal: Proposal, step: DnsStep, gateway: AddressStep, service: Object | None) -> Decision:
    """Decide whether bevel-tui must change the records in the domain's zone."""
    gateway_addresses = balancer_addresses(service) if service is not None else ()
    if not gateway_addresses:
        return Decision("create", f"{gateway.title} does not have an address for the DNS records yet", ready=False)
    other_networks = frozenset(neighbour.network for neighbour in proposal.shared.neighbours.get(step.cluster, ()))
    change = proposal.running.answer(ZoneChange(step.id, gateway_addresses, other_networks, step))
    if isinstance(change, Problem):
        if change.is_final:
            return Decision("refuse", f"{change.cause} [{change.code}]", ready=False)
        return Decision("update", f"the records in the zone are unknown: {change.cause}", ready=False)
    outcome, description = change
    if outcome in {"unchanged", "found"}:
        return NOTHING
    return Decision("create" if outcome == "created" else "update", description, ready=False)


def _list_handoffs_into(proposal: Proposal, release: ReleaseStep) -> list[HandoffStep]:
    return [step for step in proposal.plan.steps if isinstance(step, HandoffStep) and step.target_step == release.id]


def _decide_object(
    proposal: Proposal, observed: Mapping[str, RunningCluster], step: NamespaceStep | SecretStep | KeysStep
) -> Decision:
    if isinstance(step, NamespaceStep):
        existing_object = observed[step.cluster].get(ObjectRef("v1", "Namespace", str(step.namespace)))
        if is_being_deleted(existing_object):
            return Decision("create", "it is still being deleted", ready=False)
        return NOTHING if existing_object is not None else Decision("create", "it does not exist", ready=False)
    existing_object = observed[step.cluster].get(ObjectRef("v1", "Secret", step.name, step.namespace))
    if existing_object is None:
        return Decision("create", "it does not exist", ready=False)
    if isinstance(step, PasswordsStep):
        missing = [
            password.key for password in step.passwords if password.key not in (existing_object.get("data") or {})
        ]
        return Decision("update", f"it lacks {', '.join(missing)}", ready=False) if missing else NOTHING
    if isinstance(step, KeysStep):
        return NOTHING
    if (existing_object.get("data") or {}) == proposal.running.answer(GivenSecrets()).data(step):
        return NOTHING
    if not is_ours(existing_object):
        return Decision("none", "it exists with different content, and bevel-tui did not create it")
    if step.fixed_reason:
        return Decision("refuse", f"its content differs from the preset, but {step.fixed_reason}", ready=False)
    return Decision("update", "its content differs from the preset", ready=False)


def _decide_release(
    proposal: Proposal, observed: Mapping[str, RunningCluster], step: ReleaseStep, located: Located
) -> Decision:
    cluster = observed[step.cluster]
    records = cluster.records(str(step.namespace), step.release)
    if keeps_values(step, records):
        return _decide_kept_release(proposal, cluster, step, records, located)
    foreign_repair = foreign_releases.choose_action(proposal, cluster, step, records)
    if foreign_repair is not None:
        return Decision(foreign_repair.action, foreign_repair.cause, True, foreign_repair, records, located)
    if records and records[-1].status == "deployed":  # asked early, so that the digests are not computed for each round
        with contextlib.suppress(BevelError):
            cluster.find_all(item.ref for item in step.expects if not item.hook)
    files = followed_files(proposal, observed, step) if records else None
    compared = compare_release(proposal, cluster, step, records, located, files)
    network = proposal.shared.owner(step, proposal.plan.network_name)
    situation = find_situation(records, digest=compared.digest, network=network, now=proposal.running.time)
    cause, ready = "", False
    if situation == "same":
        damage, ready = inspect_objects(cluster, step, records)
        if damage := damage or changed_workload(cluster, step, records):
            situation, cause = "damaged", f"it is installed, but {damage}"
        elif has_old_secrets(proposal, cluster, step, records[-1]):
            situation, cause, ready = "different", "a secret in its `env` has changed", False
        elif compared.corrections and proposal.command.corrections:
            situation, cause, ready = "different", "this version of bevel-tui corrects it", False
    repair = TABLE[situation, hooks_of(step.expects)]
    gitops_repair = foreign_releases.defer_to_gitops(cluster, step, repair)
    if gitops_repair is not repair:
        installed_digest = records[-1].digest
        return Decision(
            gitops_repair.action,
            gitops_repair.cause,
            ready,
            gitops_repair,
            records,
            located,
            installed_digest,
            files=files,
        )
    cause = cause or compared.defect or repair.cause
    decision = Decision(
        repair.action,
        cause,
        ready,
        repair,
        records,
        located,
        compared.digest,
        corrections=compared.corrections,
        files=files,
    )
    if (
        compared.defect and not proposal.command.corrections
    ):  # the preset is unchanged, so the pods must stay if they can
        return replace(decision, located=compared.located, uncorrected=compared.uncorrected)
    if (
        situation == "different" and compared.digest == records[-1].digest
    ):  # its pods change, although the digest does not
        decision = replace(decision, digest=None)
    if decision.changes and decision.corrections:
        names = ", ".join(correction.name for correction in decision.corrections)
        return replace(decision, digest=None, cause=f"{cause}; its pods may restart for these corrections: {names}")
    return decision


def _decide_kept_release(
    proposal: Proposal, observed: RunningCluster, step: ReleaseStep, records: tuple[Record, ...], located: Located
) -> Decision:
    """Return the decision for a release of an existing organization, which another program deployed."""
    kept_release = decide_kept_release(proposal, observed, step, records, located.version)
    repair, cause, ready = kept_release.repair, kept_release.cause, not kept_release.installed_here
    if repair is not None and repair.word == "unchanged" and kept_release.installed_here:
        damage, ready = inspect_objects(observed, kept_release.step, records)
        damage = damage or changed_workload(observed, kept_release.step, records, adopted=True)
        if damage:
            repair = TABLE["damaged", "none"]
            cause = f"it is installed, but {damage}"
    if repair is None:
        return Decision("refuse", cause, True, None, records, located, KEPT, kept_release.step)
    ready = ready and repair.action == "none"
    return Decision(repair.action, cause, ready, repair, records, located, KEPT, kept_release.step)


def followed_files(
    proposal: Proposal, observed: Mapping[str, RunningCluster], step: ReleaseStep
) -> dict[str, bytes] | None:
    """Return the current contents of a release's followed files; None if a source is missing."""
    files = {}
    for handoff in _list_handoffs_into(proposal, step):
        if handoff.policy != "follow" or handoff.target_file is None:
            continue
        source = _read_source(proposal, observed, handoff)
        if source is None:
            return None
        try:
            private = list_private_keys(proposal.plan.steps, handoff.source, handoff.cluster)
            files[handoff.target_file] = extract(handoff, source, private).content
        except BevelError:
            return None
    return files


def _defer_for_sources(
    proposal: Proposal, step: ReleaseStep, decision: Decision, decisions: Mapping[str, Decision]
) -> Decision:
    """Return the decision for a release, which must still wait if the source of a followed file will change."""
    if decision.action != "none" or step.once or decision.form is not None:
        return decision
    for handoff in _list_handoffs_into(proposal, step):
        source = find_producer(proposal.plan.steps, handoff.source, handoff.cluster)
        if (
            handoff.policy == "follow"
            and source is not None
            and source.id in decisions
            and decisions[source.id].changes
        ):
            return replace(decision, ready=False, digest=None)
    return decision


def _read_source(proposal: Proposal, observed: Mapping[str, RunningCluster], step: HandoffStep) -> Object | None:
    """Return the current source object of a handoff: from its cluster, or from another operator's imported bundle."""
    if step.crossing == "import":
        return proposal.running.answer(ImportedSource(step.id, step))
    return observed[step.cluster].get(step.source) if step.cluster in observed else None


def inspect_objects(observed: RunningCluster, step: ReleaseStep, records: Sequence[Record] = ()) -> tuple[str, bool]:
    """Return (damage, whether all objects are ready) of a release that Helm reports as deployed.

    With its `records`, an object that the installed chart does not contain is no damage: an upgrade would not create it.
    """
    refs = (*(item.ref for item in step.produces), *(item.ref for item in step.expects if not item.hook), *step.awaits)
    found = observed.find_all(refs)
    all_produced = all(is_complete(item, found[item.ref]) for item in step.produces)
    ready = all_produced
    for item in step.expects:
        if item.hook:
            continue
        existing_object = found[item.ref]
        if existing_object is None or is_being_deleted(existing_object):
            # A completed Job may have been deleted. Another run could create a second genesis.
            if item.ref.kind == "Job" and all_produced:
                continue
            if existing_object is None and not is_in_manifest(observed, step, records, item.ref):
                continue
            return (
                f"{item.ref.kind} {item.ref.name} is {'missing' if existing_object is None else 'being deleted'}",
                False,
            )
        state = judge_readiness(item.ref.kind, existing_object)
        if item.ref.kind == "Job" and state.state == "failed":
            return f"Job {item.ref.name} has failed", False
        if has_readiness_rule(item.ref.kind) and state.state != "ready" and item.ref not in step.later:
            ready = False
    for ref in step.awaits:
        if judge_readiness(ref.kind, found[ref]).state != "ready":
            ready = False
    return "", ready


def _is_done_without(proposal: Proposal, step: HandoffStep, decisions: Mapping[str, Decision]) -> bool:
    """Whether only existing releases need the object, which were installed without it and do not change."""
    dependants = [dependant for dependant in proposal.plan.steps if step.id in dependant.needs]
    return bool(dependants) and all(
        isinstance(dependant, ReleaseStep)
        and dependant.decided is not None
        and dependant.id in decisions
        and decisions[dependant.id].action == "none"
        for dependant in dependants
    )


def _decide_handoff_object(
    proposal: Proposal,
    observed: Mapping[str, RunningCluster],
    step: HandoffStep,
    target: ObjectRef,
    decisions: Mapping[str, Decision],
) -> Decision:
    if step.target_cluster not in observed:
        return NOTHING
    existing_target = observed[step.target_cluster].get(target)
    if existing_target is None and _is_done_without(proposal, step, decisions):
        return NOTHING
    if existing_target is None:
        return Decision("create", "it does not exist there yet", ready=False)
    source_step = find_producer(proposal.plan.steps, step.source, step.cluster)
    if step.policy == "frozen" or step.log is not None:
        return NOTHING
    if source_step is not None and source_step.id in decisions and decisions[source_step.id].changes:
        return Decision("update", "its source will change", ready=False)
    source = _read_source(proposal, observed, step)
    if source is None and step.crossing == "import":
        return NOTHING  # the received object exists, and no newer bundle has changed it
    if source is None:
        return Decision("update", "its source does not exist yet", ready=False)
    material = extract(step, source, list_private_keys(proposal.plan.steps, step.source, step.cluster))
    is_current = (existing_target.get("data") or {}) == recode_data(material.data, step.source.kind, target.kind)
    return NOTHING if is_current else Decision("update", "it differs from its source", ready=False)

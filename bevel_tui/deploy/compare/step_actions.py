"""Comparison of the plan with the clusters, which decides what each step does.

Read only; `plan --diff` shows the result.
"""

from __future__ import annotations

import time
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.gateway_service import read_gateway_service
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.interfaces import Located
from bevel_tui.clusters.labels import is_ours
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.clusters.private_material_filter import extract, recode_data
from bevel_tui.clusters.release_revision import Record
from bevel_tui.deploy.compare import foreign_releases
from bevel_tui.deploy.compare.adopted_release_values import KEPT, decide_kept_release, keeps_values
from bevel_tui.deploy.compare.changed_workloads import changed_workload, is_in_manifest
from bevel_tui.deploy.compare.installed_release import compare_release
from bevel_tui.deploy.compare.secret_variables import has_old_secrets
from bevel_tui.deploy.decide.decision import NOTHING, Decision
from bevel_tui.deploy.decide.repair_table import TABLE, find_situation, hooks_of
from bevel_tui.deploy.dns.addresses import gateway_of
from bevel_tui.deploy.dns.external_dns import find_missing_names
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.deploy.run_charts import locate_charts
from bevel_tui.kube.readiness import (
    balancer_addresses,
    has_readiness_rule,
    is_being_deleted,
    is_complete,
    judge_readiness,
)
from bevel_tui.plan.ownership import acting_in
from bevel_tui.reachability.dns.updates import UpdateError
from bevel_tui.records.errors import BevelError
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
)


async def decide_steps(
    ctx: RunContext, observed: Mapping[str, CachedCluster], only: str | None = None
) -> dict[str, Decision]:
    """Return the decisions for all managed steps that can change something.

    With `only`, only that step is decided again, and the other decisions are kept. Raises ApiError,
    BevelError(CHART_MISSING...).
    """
    steps = [step for step in ctx.plan.steps if step.managed and all(name in ctx.clusters for name in acting_in(step))]
    decisions: dict[str, Decision] = {}
    if only is not None:
        steps = [step for step in steps if step.id == only]
        decisions = {name: decision for name, decision in ctx.decisions.items() if name != only}
    objects = [step for step in steps if isinstance(step, NamespaceStep | SecretStep | KeysStep)]
    object_decisions = await gather_all(_decide_object(ctx, observed, step) for step in objects)
    decisions.update(zip((step.id for step in objects), object_decisions, strict=True))

    releases = [step for step in steps if isinstance(step, ReleaseStep)]
    charts = await locate_charts(ctx, observed, releases)
    release_decisions = await gather_all(
        _decide_release(ctx, observed, step, located) for step, located in zip(releases, charts, strict=True)
    )
    # in the order of the plan, because a release waits if the source of a followed file will change
    for release, decision in zip(releases, release_decisions, strict=True):
        decisions[release.id] = _defer_for_sources(ctx, release, decision, decisions)

    for step in steps:
        if isinstance(step, HandoffStep) and step.target_object is not None and step.crossing != "export":
            decisions[step.id] = await _decide_handoff_object(ctx, observed, step, step.target_object, decisions)

    domains = [step for step in steps if isinstance(step, DnsStep) and (step.update or step.mode == "external-dns")]
    domain_decisions = await gather_all(_decide_dns(ctx, observed, step, decisions) for step in domains)
    decisions.update(zip((step.id for step in domains), domain_decisions, strict=True))
    left_alone = [
        s for s in steps if s.organization in ctx.proposal.command.left_alone and not isinstance(s, HandoffStep)
    ]
    return decisions | {step.id: NOTHING for step in left_alone if step.id in decisions}


async def _decide_dns(
    ctx: RunContext, observed: Mapping[str, CachedCluster], step: DnsStep, decisions: Mapping[str, Decision]
) -> Decision:
    gateway = gateway_of(ctx.plan, step)
    service = await read_gateway_service(observed[step.cluster].get, gateway)
    if step.update is None:
        return _decide_annotation(ctx, step, gateway, service, decisions)
    return await _decide_records(ctx, step, gateway, service)


def _decide_annotation(
    ctx: RunContext,
    step: DnsStep,
    gateway: AddressStep,
    service: dict[str, Any] | None,
    decisions: Mapping[str, Decision],
) -> Decision:
    """Decide whether the annotation for external-dns must change on the gateway's Service."""
    for release in ctx.plan.steps:
        is_gateway = isinstance(release, ReleaseStep) and release.namespace == gateway.service.namespace
        if is_gateway and release.id in decisions and decisions[release.id].changes:
            return NOTHING  # Helm sets the annotation
    if service is None and not step.annotate:
        return NOTHING  # likewise
    missing_names = find_missing_names(step, service)
    if not missing_names:
        return NOTHING
    cause = f"{gateway.title} is missing the names {', '.join(missing_names)} for external-dns"
    return Decision("update", cause, ready=False)


async def _decide_records(
    ctx: RunContext, step: DnsStep, gateway: AddressStep, service: dict[str, Any] | None
) -> Decision:
    """Decide whether bevel-tui must change the records in the domain's zone."""
    gateway_addresses = balancer_addresses(service) if service is not None else ()
    if not gateway_addresses:
        return Decision("create", f"{gateway.title} does not have an address for the DNS records yet", ready=False)
    other_networks = frozenset(neighbour.network for neighbour in ctx.shared.neighbours.get(step.cluster, ()))
    try:
        zone_change = await ctx.tools.reach.foresee(ctx.access(step), step, gateway_addresses, other_networks)
    except UpdateError as error:
        if not error.problem.is_final:
            return Decision("update", f"the records in the zone are unknown: {error.problem.cause}", ready=False)
        return Decision("refuse", str(error), ready=False)
    if zone_change.outcome in {"unchanged", "found"}:
        return NOTHING
    return Decision("create" if zone_change.outcome == "created" else "update", zone_change.words, ready=False)


async def _decide_object(
    ctx: RunContext, observed: Mapping[str, CachedCluster], step: NamespaceStep | SecretStep | KeysStep
) -> Decision:
    if isinstance(step, NamespaceStep):
        existing_object = await observed[step.cluster].get(ObjectRef("v1", "Namespace", str(step.namespace)))
        if is_being_deleted(existing_object):
            return Decision("create", "it is still being deleted", ready=False)
        return NOTHING if existing_object is not None else Decision("create", "it does not exist", ready=False)
    existing_object = await observed[step.cluster].get(ObjectRef("v1", "Secret", step.name, step.namespace))
    if existing_object is None:
        return Decision("create", "it does not exist", ready=False)
    if isinstance(step, PasswordsStep):
        missing = [
            password.key for password in step.passwords if password.key not in (existing_object.get("data") or {})
        ]
        return Decision("update", f"it lacks {', '.join(missing)}", ready=False) if missing else NOTHING
    if isinstance(step, KeysStep):
        return NOTHING
    if (existing_object.get("data") or {}) == ctx.tools.secrets.data(step):
        return NOTHING
    if not is_ours(existing_object):
        return Decision("none", "it exists with different content, and bevel-tui did not create it")
    if step.fixed_reason:
        return Decision("refuse", f"its content differs from the preset, but {step.fixed_reason}", ready=False)
    return Decision("update", "its content differs from the preset", ready=False)


async def _decide_release(
    ctx: RunContext, observed: Mapping[str, CachedCluster], step: ReleaseStep, located: Located
) -> Decision:
    cluster = observed[step.cluster]
    records = await cluster.records(str(step.namespace), step.release)
    if keeps_values(step, records):
        return await _decide_kept_release(ctx, cluster, step, records, located)
    foreign_repair = await foreign_releases.choose_action(ctx, cluster, step, records)
    if foreign_repair is not None:
        return Decision(foreign_repair.action, foreign_repair.cause, True, foreign_repair, records, located)
    files = await followed_files(ctx, observed, step) if records else None
    compared = await compare_release(ctx, cluster, step, records, located, files)
    network = ctx.shared.owner(step, ctx.plan.network_name)
    situation = find_situation(records, digest=compared.digest, network=network, now=time.time())
    cause, ready = "", False
    if situation == "same":
        damage, ready = await inspect_objects(cluster, step, records)
        if damage := damage or await changed_workload(cluster, step, records):
            situation, cause = "damaged", f"it is installed, but {damage}"
        elif await has_old_secrets(ctx, cluster, step, records[-1]):
            situation, cause, ready = "different", "a secret in its `env` has changed", False
        elif compared.corrections and ctx.options.corrections:
            situation, cause, ready = "different", "this version of bevel-tui corrects it", False
    repair = TABLE[situation, hooks_of(step.expects)]
    gitops_repair = await foreign_releases.defer_to_gitops(cluster, step, repair)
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
    if compared.defect and not ctx.options.corrections:  # the preset is unchanged, so the pods must stay if they can
        return replace(decision, located=compared.located, uncorrected=compared.uncorrected)
    if (
        situation == "different" and compared.digest == records[-1].digest
    ):  # its pods change, although the digest does not
        decision = replace(decision, digest=None)
    if decision.changes and decision.corrections:
        names = ", ".join(correction.name for correction in decision.corrections)
        return replace(decision, digest=None, cause=f"{cause}; its pods may restart for these corrections: {names}")
    return decision


async def _decide_kept_release(
    ctx: RunContext, observed: CachedCluster, step: ReleaseStep, records: tuple[Record, ...], located: Located
) -> Decision:
    """Return the decision for a release of an existing organization, which another program deployed."""
    kept_release = await decide_kept_release(ctx, observed, step, records, located.version)
    repair, cause, ready = kept_release.repair, kept_release.cause, not kept_release.installed_here
    if repair is not None and repair.word == "unchanged" and kept_release.installed_here:
        damage, ready = await inspect_objects(observed, kept_release.step, records)
        damage = damage or await changed_workload(observed, kept_release.step, records, adopted=True)
        if damage:
            repair = TABLE["damaged", "none"]
            cause = f"it is installed, but {damage}"
    if repair is None:
        return Decision("refuse", cause, True, None, records, located, KEPT, kept_release.step)
    ready = ready and repair.action == "none"
    return Decision(repair.action, cause, ready, repair, records, located, KEPT, kept_release.step)


async def followed_files(
    ctx: RunContext, observed: Mapping[str, CachedCluster], step: ReleaseStep
) -> dict[str, bytes] | None:
    """Return the current contents of a release's followed files; None if a source is missing."""
    files = {}
    for handoff in ctx.handoffs.into(step.id):
        if handoff.policy != "follow" or handoff.target_file is None:
            continue
        source = await _read_source(ctx, observed, handoff)
        if source is None:
            return None
        try:
            private = ctx.private_keys(handoff.source, handoff.cluster)
            files[handoff.target_file] = extract(handoff, source, private).content
        except BevelError:
            return None
    return files


def _defer_for_sources(
    ctx: RunContext, step: ReleaseStep, decision: Decision, decisions: Mapping[str, Decision]
) -> Decision:
    """Return the decision for a release, which must still wait if the source of a followed file will change."""
    if decision.action != "none" or step.once or decision.form is not None:
        return decision
    for handoff in ctx.handoffs.into(step.id):
        source = ctx.producer(handoff.source, handoff.cluster)
        if (
            handoff.policy == "follow"
            and source is not None
            and source.id in decisions
            and decisions[source.id].changes
        ):
            return replace(decision, ready=False, digest=None)
    return decision


async def _read_source(
    ctx: RunContext, observed: Mapping[str, CachedCluster], step: HandoffStep
) -> dict[str, Any] | None:
    """Return the current source object of a handoff: from its cluster, or from another operator's imported bundle."""
    if step.crossing == "import":
        return ctx.handoffs.inbox.received.source(step)
    return await observed[step.cluster].get(step.source) if step.cluster in observed else None


async def inspect_objects(
    observed: CachedCluster, step: ReleaseStep, records: Sequence[Record] = ()
) -> tuple[str, bool]:
    """Return (damage, whether all objects are ready) of a release that Helm reports as deployed.

    With its `records`, an object that the installed chart does not contain is no damage: an upgrade would not create it.
    """
    all_produced = all([is_complete(item, await observed.find(item.ref)) for item in step.produces])
    ready = all_produced
    for item in step.expects:
        if item.hook:
            continue
        existing_object = await observed.find(item.ref)
        if existing_object is None or is_being_deleted(existing_object):
            # A completed Job may have been deleted. Another run could create a second genesis.
            if item.ref.kind == "Job" and all_produced:
                continue
            if existing_object is None and not await is_in_manifest(observed, step, records, item.ref):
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
        if judge_readiness(ref.kind, await observed.find(ref)).state != "ready":
            ready = False
    return "", ready


def _is_done_without(ctx: RunContext, step: HandoffStep, decisions: Mapping[str, Decision]) -> bool:
    """Whether only existing releases need the object, which were installed without it and do not change."""
    dependants = [dependant for dependant in ctx.plan.steps if step.id in dependant.needs]
    return bool(dependants) and all(
        isinstance(dependant, ReleaseStep)
        and dependant.decided is not None
        and dependant.id in decisions
        and decisions[dependant.id].action == "none"
        for dependant in dependants
    )


async def _decide_handoff_object(
    ctx: RunContext,
    observed: Mapping[str, CachedCluster],
    step: HandoffStep,
    target: ObjectRef,
    decisions: Mapping[str, Decision],
) -> Decision:
    if step.target_cluster not in observed:
        return NOTHING
    existing_target = await observed[step.target_cluster].get(target)
    if existing_target is None and _is_done_without(ctx, step, decisions):
        return NOTHING
    if existing_target is None:
        return Decision("create", "it does not exist there yet", ready=False)
    source_step = ctx.producer(step.source, step.cluster)
    if step.policy == "frozen" or step.log is not None:
        return NOTHING
    if source_step is not None and source_step.id in decisions and decisions[source_step.id].changes:
        return Decision("update", "its source will change", ready=False)
    source = await _read_source(ctx, observed, step)
    if source is None and step.crossing == "import":
        return NOTHING  # the received object exists, and no newer bundle has changed it
    if source is None:
        return Decision("update", "its source does not exist yet", ready=False)
    material = extract(step, source, ctx.private_keys(step.source, step.cluster))
    is_current = (existing_target.get("data") or {}) == recode_data(material.data, step.source.kind, target.kind)
    return NOTHING if is_current else Decision("update", "it differs from its source", ready=False)

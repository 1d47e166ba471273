"""What releases have lost although Helm calls them deployed: the results of Jobs, and objects that can be made again."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from bevel_tui.plan.decide.decision import Decision, LostResults
from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.mounted_objects import MountedObject, find_mounted, list_necessary_keys, read_secret_data
from bevel_tui.plan.running.running import Running, apply_to_each
from bevel_tui.plan.running.volume_marks import is_claim_of
from bevel_tui.platforms.registry import platform
from bevel_tui.records.objects import (
    Object,
    get_name,
    get_status,
)
from bevel_tui.records.steps import (
    ObjectRef,
    ReleaseStep,
)


@dataclass(frozen=True, slots=True)
class DerivedObject:
    """A deleted object, its data as text, and the Secrets from which it follows, in words."""

    ref: ObjectRef
    data: Mapping[str, str]
    source: str

    def manifest(self) -> dict[str, Any]:
        """The object to create."""
        is_secret = self.ref.kind == "Secret"
        data = {key: base64.b64encode(text.encode()).decode() if is_secret else text for key, text in self.data.items()}
        metadata = {"name": self.ref.name, "namespace": self.ref.namespace}
        return {"apiVersion": "v1", "kind": self.ref.kind, "metadata": metadata, "data": data}


def find_derived_objects(running: Running, platform_name: str, step: ReleaseStep) -> list[DerivedObject]:
    """Return the missing objects of a release that the platform can derive."""
    record = platform(platform_name)
    if record.derived_config_maps is None and record.derived_secrets is None:
        return []
    secrets = read_secret_data(running.namespace(step.cluster, step.namespace).secrets)
    derived_objects = []
    for ref in [product.ref for product in step.produces]:
        if ref.kind == "Secret" and ref.name not in secrets and record.derived_secrets is not None:
            data = record.derived_secrets(ref.name, secrets)
            if data is not None:
                derived_objects.append(DerivedObject(ref, data, "the other keys of its identity"))
        if ref.kind == "ConfigMap" and record.derived_config_maps is not None:
            source = record.derived_config_maps.source(ref.name)
            if source not in secrets or running.find(step.cluster, ref) is not None:
                continue
            try:
                data = record.derived_config_maps.data(secrets[source])
            except ValueError:  # the release creates both, or fails with a reason
                continue
            derived_objects.append(DerivedObject(ref, data, f"Secret {source}"))
    return derived_objects


def find_deleted(running: Running, step: ReleaseStep) -> tuple[MountedObject, ...]:
    """Return the deleted objects of a release's Jobs that running pods still have."""
    produced = [product for product in step.produces if list_necessary_keys(product)]
    found = apply_to_each(lambda product: running.get(step.cluster, product.ref), produced)
    namespace = running.namespace(step.cluster, step.namespace)
    copies = (
        find_mounted(step.cluster, namespace.pods, product)
        for product, obj in zip(produced, found, strict=True)
        if obj is None
    )
    return tuple(copy for copy in copies if copy is not None)


def find_lost_results(proposal: Proposal, decisions: Mapping[str, Decision]) -> LostResults:
    """Find the complete Jobs that are older than the volumes with their results (`ReleaseStep.stores_in`)."""
    steps = [step for step in _list_unchanged(proposal, decisions) if step.managed and step.stores_in]
    jobs_to_repeat: dict[str, tuple[str, ...]] = {}
    emptied: set[tuple[str, ObjectRef]] = set()
    for step, ended in zip(
        steps, apply_to_each(lambda step: _list_job_ends(proposal.running, step), steps), strict=True
    ):
        claims = proposal.running.namespace(step.cluster, step.namespace).claims
        newer = {ref for ref in step.stores_in if ended and _find_newest_claim(claims, ref) > min(ended.values())}
        if newer:
            jobs_to_repeat[step.id] = tuple(ended)
            emptied |= {(step.cluster, ref) for ref in newer}
    return LostResults(jobs_to_repeat, frozenset(emptied))


def _list_unchanged(proposal: Proposal, decisions: Mapping[str, Decision]) -> list[ReleaseStep]:
    steps = (step for step in proposal.plan.steps if isinstance(step, ReleaseStep) and step.id in decisions)
    return [step for step in steps if decisions[step.id].action == "none"]


def _list_job_ends(running: Running, step: ReleaseStep) -> dict[str, str]:
    """Return the time at which each of a release's Jobs has completed, by name."""
    names = {item.ref.name for item in step.expects if item.ref.kind == "Job"} | {
        hook.name for hook in step.earlier_hooks
    }
    jobs = (job for job in running.list(step.cluster, "batch/v1", "Job", step.namespace) if get_name(job) in names)
    return {get_name(job): str(time) for job in jobs if (time := get_status(job).get("completionTime"))}


def _find_newest_claim(claims: Iterable[Object], stateful_set: ObjectRef) -> str:
    """Return the time when the newest volume of a StatefulSet was claimed."""
    own_claims = (claim for claim in claims if is_claim_of(get_name(claim), stateful_set.name))
    return max((str(claim["metadata"]["creationTimestamp"]) for claim in own_claims), default="")


def list_repairs(proposal: Proposal) -> dict[str, str]:
    """Return the reason for each repair of a release that stays as it is, by step."""
    decisions, lost = proposal.decisions, proposal.returning.lost
    repairs = {
        name: f"Job {', '.join(jobs)} must run again because the volume that stored its result was lost"
        for name, jobs in lost.jobs.items()
    }
    steps = [step for step in _list_unchanged(proposal, decisions) if not decisions[step.id].ready]
    reasons = apply_to_each(lambda step: _describe_deleted(proposal, step), steps)
    return repairs | {step.id: reason for step, reason in zip(steps, reasons, strict=True) if reason}


def _describe_deleted(proposal: Proposal, step: ReleaseStep) -> str:
    for derived in find_derived_objects(proposal.running, proposal.network.platform.type, step):
        return f"{derived.ref.kind} {derived.ref.name} was deleted, and can be derived from {derived.source}"
    for copy in find_deleted(proposal.running, step):
        return f"{copy.ref.kind} {copy.ref.name} was deleted, and pod {copy.pod} still has its files"
    return ""

"""The namespaces of a plan that are being deleted. A deployment waits for them, because their objects go with them."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.running import apply_to_each
from bevel_tui.records.kubernetes.readiness import is_being_deleted
from bevel_tui.records.objects import get_status
from bevel_tui.records.steps import NamespaceStep

#: finalizers of Kubernetes' own controllers, which remove them (``foo.example.com/bar in 1 resource instances``)
_OWN = re.compile(r"^(?:kubernetes\.io/|[a-z]+\.kubernetes\.io/|foregroundDeletion|orphan)")


def is_deletion_blocked(namespace: Mapping[str, Any]) -> bool:
    """Whether the deletion of a namespace depends on a controller that may never act. The run does not wait for it."""
    for condition in get_status(namespace).get("conditions") or ():
        if condition.get("status") != "True":
            continue
        if condition.get("type") in {
            "NamespaceDeletionDiscoveryFailure",
            "NamespaceDeletionGroupVersionParsingFailure",
        }:
            return True
        if condition.get("type") == "NamespaceFinalizersRemaining":
            _, _, names = str(condition.get("message") or "").partition("finalizers remaining: ")
            if not all(_OWN.match(name.strip()) for name in names.split(",")):
                return True
    return False


def list_terminating(proposal: Proposal) -> list[NamespaceStep]:
    """Return those that are worth a wait."""
    running = proposal.running
    steps = [step for step in proposal.plan.steps if isinstance(step, NamespaceStep)]
    steps = [step for step in steps if step.managed and step.cluster in running.clusters]
    namespaces = apply_to_each(lambda step: running.namespace(step.cluster, step.namespace).manifest, steps)
    return [
        step
        for step, namespace in zip(steps, namespaces, strict=True)
        if namespace is not None and is_being_deleted(namespace) and not is_deletion_blocked(namespace)
    ]

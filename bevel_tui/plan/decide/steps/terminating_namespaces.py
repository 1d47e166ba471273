"""The namespaces of a plan that are being deleted. A deployment waits for them, because their objects go with them."""

from __future__ import annotations

import re

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running.running import pair_each
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import NamespaceStep

_FAILURES = ("NamespaceDeletionDiscoveryFailure", "NamespaceDeletionGroupVersionParsingFailure")
#: finalizers of Kubernetes' own controllers, which remove them (``foo.example.com/bar in 1 resource instances``)
_OWN = re.compile(r"^(?:kubernetes\.io/|[a-z]+\.kubernetes\.io/|foregroundDeletion|orphan)")


def is_deletion_blocked(namespace: Object) -> bool:
    """Whether the deletion of a namespace depends on a controller that may never act. The run does not wait for it."""
    namespace = KubeObject(namespace)
    if any(namespace.condition(failure).is_true for failure in _FAILURES):
        return True
    finalizers = namespace.condition("NamespaceFinalizersRemaining")
    names = finalizers.message.partition("finalizers remaining: ")[2].split(",")
    return finalizers.is_true and not all(_OWN.match(name.strip()) for name in names)


def list_terminating(proposal: Proposal) -> list[NamespaceStep]:
    """Return those that are worth a wait."""
    running = proposal.running
    steps = [step for step in proposal.plan.steps if isinstance(step, NamespaceStep) and running.is_own(step)]
    namespaces = pair_each(lambda step: KubeObject(running.namespace(step.cluster, step.namespace).manifest), steps)
    return [step for step, namespace in namespaces if namespace.is_being_deleted and not is_deletion_blocked(namespace)]

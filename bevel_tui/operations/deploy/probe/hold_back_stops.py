"""Keep a check's advice from stopping a pod whose claim is being deleted. The checks themselves read no claims."""

from __future__ import annotations

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.operation import evaluate_in
from bevel_tui.kubernetes_objects.deleted_claims import list_commands, postpone_stop, select_endangered
from bevel_tui.plan.observed.held_claims import read_claims_of_pods
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.errors import BevelError
from bevel_tui.records.objects import Pod


async def hold_back_stops(access: ConnectedCluster, network: str, result: CheckResult) -> CheckResult:
    """Return the result, with other advice if its own would delete a volume, or if that cannot be ruled out."""
    steps = (step for command in list_commands(result.advice) for step in command.steps)
    namespaces = {step.namespace for step in steps if step.namespace and step.verb == "delete"}
    if not namespaces:
        return result

    def is_endangered(running: ObservedState) -> bool:
        pods = [Pod(pod) for namespace in namespaces for pod in running.namespace(access.name, namespace).pods]
        return bool(select_endangered(result.advice, read_claims_of_pods(running, access.name, pods)))

    try:
        if await evaluate_in(access, is_endangered):
            return result.with_advice(postpone_stop(network, access.context))
    except BevelError:
        caution = " The pod's claims cannot be read, so first make sure that none of them is Terminating."
        return result.with_advice(result.advice + caution)
    return result

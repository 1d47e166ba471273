"""Tell whether a volume may hold data that no other node can supply. A move and `cleanup` both depend on this.

Blocks can be downloaded again, but a committed block is only certain to be on the voters that committed it. A member
or a peer may be behind without anyone knowing, so it never counts as proof. The data in a platform's
`only_in_volumes` is not replicated at all.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable

from bevel_tui.kubernetes_objects.volume_marks import is_claim_of
from bevel_tui.network.ledger.services import list_services
from bevel_tui.network.model import Network
from bevel_tui.plan.observed.node_roles import is_raft_voter
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.quorums import LedgerNode, Service
from bevel_tui.platforms.registry import platform
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ReleaseStep, Step

#: describes the contents of a volume that other nodes replicate
BLOCKS = "the newest blocks"


def find_release(steps: Iterable[Step], cluster: str, claim: KubeObject) -> ReleaseStep | None:
    """Return the release that a claim belongs to, or None if it belongs to none of `steps`."""
    for step in select_releases(steps):
        if (step.cluster, step.namespace) == (cluster, claim.namespace) and is_release_claim(step, claim.name):
            return step
    return None


def is_release_claim(step: ReleaseStep, claim: str) -> bool:
    """Return whether a release's chart or one of its StatefulSets creates a claim with this name."""
    is_rendered = any(ref.name == claim for ref in list_rendered(step, "PersistentVolumeClaim"))
    return is_rendered or bool(_find_workload(step, claim))


def describe_contents(network: Network, step: ReleaseStep, claim: str) -> str:
    """Describe what a release keeps in a claim.

    The result is `BLOCKS` if other nodes replicate it, and "" if it holds only the scratch files of a tool.
    """
    if not list_rendered(step, "StatefulSet"):
        return ""
    workload = _find_workload(step, claim)
    if not workload:
        return f"the files of {step.release}"
    if is_raft_voter(step):  # an orderer's data is unique only if its channels lose their quorum
        return BLOCKS
    contents = platform(network.platform.type).only_in_volumes.get(step.chart, {})
    return next((content for part, content in contents.items() if part in workload), BLOCKS)


def has_all_blocks(network: Network, steps: Iterable[Step], has_ledger: Callable[[ReleaseStep], bool]) -> bool:
    """Return whether every committed block is on a voter for which `has_ledger` is true, and can be fetched from it."""
    if network.platform.joins_chain:  # the partners run the voters
        return True
    releases = {step.id: step for step in select_releases(steps)}
    for service in list_services(network):
        if service.kind != "consensus":
            continue
        voters = [node for node in service.quorum.list_nodes() if node.id in releases]
        if not has_all_blocks_of(service, {node for node in voters if has_ledger(releases[node.id])}):
            return False
    return True


def has_all_blocks_of(service: Service, holders: set[LedgerNode]) -> bool:
    """Like `has_all_blocks`, for one consensus service and the voters that have its ledger."""
    if service.quorum.is_met(set(service.quorum.list_nodes()) - holders):
        return False
    return not service.channel or service.quorum.is_met(holders)  # Raft replicates only from an elected leader


def _find_workload(step: ReleaseStep, claim: str) -> str:
    return next((ref.name for ref in list_rendered(step, "StatefulSet") if is_claim_of(claim, ref.name)), "")

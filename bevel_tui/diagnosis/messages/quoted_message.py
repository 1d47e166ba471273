"""What a finding quotes, together with the object that it is about. Remedies are derived from both."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.diagnosis.finding import bevel_tui_command, kubectl
from bevel_tui.diagnosis.object_fields import workload_of
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Object, find_owner, get_name, get_namespace
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.shell import quoted


class Remedy(NamedTuple):
    """A remedy as sentences, and its command. An empty command means that the finding keeps its own one."""

    text: str
    command: str = ""


class Complaint(NamedTuple):
    """A quoted message. `pod` is the pod that reports it, None if the message is about another object."""

    cluster: ClusterSnapshot
    finding: Finding
    text: str
    pod: Object | None

    @property
    def workload(self) -> tuple[str, str]:
        """(kind, name) of the object whose settings lead to the message."""
        if self.pod is None:
            return self.finding.kind, self.finding.name
        return workload_of(self.cluster, self.pod, "Pod")

    @property
    def settings(self) -> Remedy:
        """Where to correct a setting: a sentence and a command.

        The settings of a network's releases come from its preset. A new deployment puts back what was changed.
        """
        kind, workload_name = self.workload
        network = self.network
        if network:
            return Remedy(
                "The value comes from the preset and the chart. If it was changed by hand, deploy again to restore it.",
                bevel_tui_command(network, "plan --diff "),
            )
        return Remedy(
            f"This setting is in {kind} {workload_name}.",
            kubectl(self.finding.namespace, f"get {kind.lower()} {quoted(workload_name)} -o yaml"),
        )

    @property
    def network(self) -> str:
        """The network whose releases are in the namespace. Empty if there is none."""
        releases = (r for r in self.cluster.releases if r.namespace == self.finding.namespace and r.network)
        return next((str(release.network) for release in releases), "")


def read_complaint(cluster: ClusterSnapshot, finding: Finding, text: str) -> Complaint:
    """Combine a quoted message with the pod that reports it: the finding's pod, or the newest one of its Job."""
    pod = cluster.find("Pod", finding.namespace, finding.name) if finding.kind == "Pod" else None
    if finding.kind == "Job":
        pods = [
            candidate
            for candidate in cluster.of("Pod")
            if get_namespace(candidate) == finding.namespace and find_owner(candidate) == ("Job", finding.name)
        ]
        pod = max(pods, key=lambda one: (str(one["metadata"].get("creationTimestamp")), get_name(one)), default=None)
    return Complaint(cluster, finding, text, pod)

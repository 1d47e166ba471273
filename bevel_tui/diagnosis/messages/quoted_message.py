"""What a finding quotes, together with the object that it is about. Remedies are derived from both."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.diagnosis.finding import bevel_tui_command, kubectl
from bevel_tui.diagnosis.object_fields import list_job_pods, workload_of
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import Pod
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.shell import quoted


class Remedy(NamedTuple):
    """A remedy as sentences, and its command. An empty command means that the finding keeps its own one."""

    text: str
    command: str = ""


class Complaint(NamedTuple):
    """A quoted message. `pod` is the pod that reports it. It is empty if the message is about another object."""

    cluster: ClusterSnapshot
    finding: Finding
    text: str
    pod: Pod

    @property
    def workload(self) -> tuple[str, str]:
        """(kind, name) of the object whose settings lead to the message."""
        if not self.pod:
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


def find_reporting_pod(cluster: ClusterSnapshot, finding: Finding) -> Pod:
    """The finding's pod, or the newest one of its Job. It is empty if there is none."""
    if finding.kind == "Pod":
        return cluster.find("Pod", finding.namespace, finding.name) or Pod()
    if finding.kind != "Job":
        return Pod()
    pods = list_job_pods(cluster, finding.namespace, finding.name)
    return max(pods, key=lambda pod: (pod.created_at or 0.0, pod.name), default=Pod())

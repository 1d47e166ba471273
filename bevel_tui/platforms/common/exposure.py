"""What the objects of a namespace offer to strangers. Pure.

The checks judge what the cluster holds, not what bevel-tui has recorded, so that they also hold for adopted networks and
for objects that somebody has changed. A weakness is a `Problem` with a code of the check `exposure-objects`. Its evidence
names objects, never a password, and it has a remedy only if `bevel-tui close` cannot remove it.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

from bevel_tui.records.gateways.facts import ROUTE_KINDS
from bevel_tui.records.gateways.routes import Route, read_routes
from bevel_tui.records.objects import Object, get_name, get_pod_spec
from bevel_tui.records.problem import Problem


@dataclass(frozen=True, slots=True)
class NamespaceObjects:
    """The objects of an organization's namespace by kind. Secrets have their data keys, but empty values.

    A kind that the user may not list is missing.
    """

    by_kind: Mapping[str, Sequence[Object]]

    def of(self, *kinds: str) -> list[Object]:
        """The objects of these kinds."""
        return [obj for kind in kinds for obj in self.by_kind.get(kind, ())]

    def find(self, kind: str, name: str) -> Object | None:
        """One object, or None."""
        return next((obj for obj in self.of(kind) if get_name(obj) == name), None)

    @property
    def routes(self) -> list[Route]:
        """The routes of all gateways."""
        return [route for kind in ROUTE_KINDS for route in read_routes(kind, self.of(kind))]

    @property
    def workloads(self) -> list[Object]:
        """The workloads whose pods keep running."""
        return self.of("StatefulSet", "Deployment")


def find_secret_readers(objects: NamespaceObjects) -> Iterator[Problem]:
    """The workloads whose containers get a token that can read every Secret of the namespace."""
    reading_roles = {get_name(role) for role in objects.of("Role") if any(map(_reads_secrets, role.get("rules") or ()))}
    reading_accounts = {
        subject.get("name")
        for binding in objects.of("RoleBinding")
        if binding["roleRef"].get("kind") == "Role" and binding["roleRef"].get("name") in reading_roles
        for subject in binding.get("subjects") or ()
        if subject.get("kind") == "ServiceAccount"
    }
    readers = []
    for workload in objects.workloads:
        pod = get_pod_spec(workload)
        account = pod.get("serviceAccountName") or "default"
        account_mounts = (objects.find("ServiceAccount", account) or {}).get("automountServiceAccountToken", True)
        if account in reading_accounts and pod.get("automountServiceAccountToken", account_mounts):
            readers.append(f"{get_name(workload)} has the token of ServiceAccount {account}")
    if readers:
        yield Problem(
            "its nodes can read all Secrets of the namespace", code="exposure-secrets-token", evidence=tuple(readers)
        )


def _reads_secrets(rule: Object) -> bool:
    is_about_secrets = not {"secrets", "*"}.isdisjoint(rule.get("resources") or ())
    reads = not {"get", "list", "watch", "*"}.isdisjoint(rule.get("verbs") or ())
    return is_about_secrets and reads and not rule.get("resourceNames")


def find_docker_sockets(objects: NamespaceObjects) -> Iterator[Problem]:
    """The workloads that mount the Docker socket, with which a container controls its machine."""
    mounts = []
    for workload in objects.workloads:
        for volume in get_pod_spec(workload).get("volumes") or ():
            path = str((volume.get("hostPath") or {}).get("path", ""))
            if path.endswith("docker.sock"):
                mounts.append(f"{get_name(workload)} mounts {path}")
    if mounts:
        yield Problem(
            "its nodes mount the Docker socket of their machine", code="exposure-docker-socket", evidence=tuple(mounts)
        )

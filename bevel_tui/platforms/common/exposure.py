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
from bevel_tui.records.objects import JsonView, KubeObject, Object, ObjectReference, Workload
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
        return next((obj for obj in self.of(kind) if KubeObject(obj).name == name), None)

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
    reading_accounts = set(_list_reading_accounts(objects))
    readers = []
    for workload in map(Workload, objects.workloads):
        pod = workload.pod_spec
        account = pod.service_account or "default"
        account_mounts = KubeObject(objects.find("ServiceAccount", account)).get("automountServiceAccountToken", True)
        if account in reading_accounts and pod.get("automountServiceAccountToken", account_mounts):
            readers.append(f"{workload.name} has the token of ServiceAccount {account}")
    if readers:
        yield Problem(
            "its nodes can read all Secrets of the namespace", code="exposure-secrets-token", evidence=tuple(readers)
        )


def _list_reading_accounts(objects: NamespaceObjects) -> Iterator[str]:
    roles = {role.name for role in map(KubeObject, objects.of("Role")) if any(map(_reads_secrets, role.parts("rules")))}
    for binding in map(KubeObject, objects.of("RoleBinding")):
        if binding.text("roleRef", "kind") == "Role" and binding.text("roleRef", "name") in roles:
            subjects = binding.parts_as(ObjectReference, "subjects")
            yield from (subject.name for subject in subjects if subject.kind == "ServiceAccount")


def _reads_secrets(rule: JsonView) -> bool:
    is_about_secrets = not {"secrets", "*"}.isdisjoint(rule.texts("resources"))
    reads = not {"get", "list", "watch", "*"}.isdisjoint(rule.texts("verbs"))
    return is_about_secrets and reads and not rule.flag("resourceNames")


def find_docker_sockets(objects: NamespaceObjects) -> Iterator[Problem]:
    """The workloads that mount the Docker socket, with which a container controls its machine."""
    mounts = []
    for workload in map(Workload, objects.workloads):
        for volume in workload.pod_spec.volumes:
            path = volume.text("hostPath", "path")
            if path.endswith("docker.sock"):
                mounts.append(f"{workload.name} mounts {path}")
    if mounts:
        yield Problem(
            "its nodes mount the Docker socket of their machine", code="exposure-docker-socket", evidence=tuple(mounts)
        )

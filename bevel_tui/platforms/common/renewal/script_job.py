"""What a Job of a renewal does. Its caller decides where it runs, so that all of them are named and placed in one way."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from bevel_tui.reachability.probe_pod.job import ROLE
from bevel_tui.records.objects import MutableObject, Object
from bevel_tui.records.restricted_job import SCRATCH, JobVolume, restricted_job

#: the part of a Job's timeout that is for pulling its image
PULL_SECONDS = 120


@dataclass(frozen=True, slots=True, kw_only=True)
class ScriptJob:
    """A script with its inputs. `role` is the value of the Job's label for its purpose, and the name of its container."""

    role: str
    script: str
    arguments: Sequence[str]
    #: the pod's timeout, which includes the pull of its image
    seconds: int
    environment: Mapping[str, str] = field(default_factory=dict)
    volumes: Sequence[JobVolume] = ()
    memory: str = "64Mi"
    #: only for a script that needs programs of the ledger
    own_image: str = ""

    def build(self, name: str, namespace: str, labels: Mapping[str, str], image: str, pod: Object) -> MutableObject:
        """The Job as JSON. `pod` is added to the pod's spec."""
        return restricted_job(
            name,
            namespace,
            {**labels, ROLE: self.role},
            container=self.role,
            image=self.own_image or image,
            script=self.script,
            arguments=self.arguments,
            environment=self.environment,
            memory=self.memory,
            deadline=self.seconds,
            volumes=(SCRATCH, *self.volumes),
            pod=pod,
        )


def mount_keys(secrets: Iterable[str], **source: object) -> list[JobVolume]:
    """A volume at ``/keys/<name>`` for each Secret. `source` are further fields of the volumes."""
    return [
        JobVolume(f"keys-{number}", f"/keys/{secret}", {"secret": {"secretName": secret, **source}})
        for number, secret in enumerate(secrets)
    ]

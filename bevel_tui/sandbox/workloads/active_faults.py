"""Tracks the faults that are active in a sandbox.

Simulated kubelets, provisioners and other controllers check for faults before they act. A `FaultEffect` defines the
stage at which an object is affected and the messages that result. The messages match those of Kubernetes, containerd,
curl and Bevel's scripts in the diagnosis test data. Once a fault is removed, the affected objects recover through their
normal retries.
"""

from __future__ import annotations

import fnmatch
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.records.objects import Object, Pod

At = Literal[
    "pull", "configure", "run", "serve", "answer", "vote", "mount", "sandbox", "schedule", "provision", "balance", "type", "announce"
]  # fmt: skip


@dataclass(frozen=True, slots=True)
class FaultEffect:
    """Describes how a fault affects objects.

    - `at` is the stage at which the fault takes effect, such as "pull" or "mount".
    - `reason` and `message` appear in an event or a waiting state, with {image}, {name} and {namespace} substituted.
    - `lines` are logged by the container before it exits with `exit_code`.
    - `part` selects which containers of a pod are affected. If it is "init" and the pod has no init containers, the
      first container is affected instead.
    - `address` is the incorrect address to put in DNS records. If it is empty, no record is created.
    - `fills` means that the fault simulates a full volume, so the effect stops once the pod's volume is expanded.
      Similarly, an "OOMKilled" effect stops once the memory limit is raised.

    If `at` is "answer", the processes listening on `ports` (all ports if empty) accept connections but never respond,
    as if stopped with SIGSTOP. The pod stays ready because probes are not simulated, and a replacement pod works
    normally.

    If `at` is "vote", a validator still responds but is stuck in a late consensus round until its pod is replaced.

    If `at` is "serve", a server logs `lines` repeatedly, with an increasing ``{count}``. The effect that was active
    when the server started persists until the server restarts.
    """

    at: At
    reason: str = ""
    message: str = ""
    lines: tuple[str, ...] = ()
    exit_code: int = 1
    part: Literal["init", "main"] = "main"
    address: str = ""
    fills: bool = False
    ports: tuple[int, ...] = ()

    def format_message(self, obj: Object, image: str = "") -> str:
        """Return the message with its placeholders filled in for `obj`."""
        meta = obj["metadata"]
        text = self.message.replace("{image}", image).replace("{name}", str(meta["name"]))
        return text.replace("{namespace}", str(meta.get("namespace") or ""))


#: LoadBalancer Services stay pending, and no events are recorded.
NO_LOAD_BALANCER = FaultEffect("balance")


@dataclass(slots=True)
class ActiveFaults:
    """The active fault effects in a sandbox, keyed by the fault that caused them."""

    active: dict[str, tuple[FaultEffect, str]] = field(default_factory=dict)
    #: The sizes of a pod's volumes when they first filled up, by namespace and pod.
    full: dict[tuple[str, str], list[str]] = field(default_factory=dict)
    #: The memory limit in bytes at which a container was first OOM-killed, by namespace and container.
    exceeded_limits: dict[tuple[str, str], float] = field(default_factory=dict)
    #: The UID of each hung pod, by fault, cluster, namespace and owner.
    hung_pods: dict[tuple[str, str, str, str], str] = field(default_factory=dict)
    #: Callbacks to run whenever a fault is added or removed.
    listeners: list[Callable[[], None]] = field(default_factory=list)

    def activate(self, key: str, effect: FaultEffect, target: str) -> None:
        """Activate a fault effect. `target` is a glob pattern for a name, namespace, ``namespace/name`` or cluster."""
        self.active[key] = (effect, target)
        self._notify_listeners()

    def heal(self, key: str) -> None:
        """Deactivate the fault effect that was added under `key`."""
        self.active.pop(key, None)
        self.hung_pods = {pod_key: uid for pod_key, uid in self.hung_pods.items() if pod_key[0] != key}
        self._notify_listeners()

    def _notify_listeners(self) -> None:
        for listener in self.listeners:
            listener()

    def is_external_dns_disabled(self, cluster: str) -> bool:
        """Return whether a fault disables the external-dns that the sandbox provides for a cluster."""
        return any(t.at == "announce" and fnmatch.fnmatch(cluster, target) for t, target in self.active.values())

    def is_load_balancer_disabled(self, cluster: str) -> bool:
        """Return whether the sandbox's load balancer controller is disabled in a cluster."""
        return (NO_LOAD_BALANCER, f"{cluster}/*") in self.active.values()

    def at(self, stage: At, cluster: str, obj: Object, image: str = "") -> FaultEffect | None:
        """Return the fault effect that applies to an object at `stage`, if any.

        For pulls and running containers, the target can also match `image`.
        """
        for effect, target in self.active.values():
            if effect.at == stage and (
                target_matches(target, cluster, obj)
                or (image and fnmatch.filter((image, image.partition("@")[0]), target))
            ):
                return effect
        return None

    def is_hung(self, cluster: str, pod: Object, port: int) -> bool:
        """Return whether the process listening on a pod's port is hung."""
        return self.is_stuck("answer", cluster, pod, port)

    def is_stuck(self, stage: At, cluster: str, pod: Object, port: int = 0) -> bool:
        """Return whether a pod is stuck at `stage`.

        A fault affects only the first matching pod of each workload, so replacement pods work normally.
        """
        for key, (effect, target) in self.active.items():
            if effect.at == stage and port in (effect.ports or (port,)) and target_matches(target, cluster, pod):
                view = Pod(pod)
                pod_key = (key, cluster, view.namespace or "", view.owner.name or view.name)
                if self.hung_pods.setdefault(pod_key, view.uid) == view.uid:
                    return True
        return False

    def find_dns_effect(self, domain: str) -> FaultEffect | None:
        """Return the fault effect that applies to a domain's DNS records, if any."""
        for effect, target in self.active.values():
            if effect.at == "type" and fnmatch.fnmatch(domain, target):
                return effect
        return None


def target_matches(target: str, cluster: str, obj: Object) -> bool:
    """Return whether a fault's target pattern matches an object."""
    meta = obj["metadata"]
    name = str(meta["name"])
    namespace = str(meta.get("namespace") or "")
    return any(
        fnmatch.fnmatch(each, target)
        for each in (name, namespace, f"{namespace}/{name}", cluster, f"{cluster}/{namespace}/{name}")
    )

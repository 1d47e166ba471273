"""The active faults of a sandbox. Simulated kubelets, provisioners and other controllers check them before they act.

A trouble defines the point at which it affects an object, and the resulting messages. Their wording is that of
Kubernetes, containerd, curl and Bevel's scripts, as in the test data of diagnosis. After its removal, the affected
objects recover by their own retries.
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
    """The effect of a fault on objects.

    - `reason` and `message` belong to an event or a waiting state ({image}, {name} and {namespace} are replaced).
    - `lines` are the container's log before it ends with `exit_code`.
    - `part` selects the affected containers of a pod. For "init", a pod without init containers is affected in its
      first container.
    - `address` is the wrong address in DNS records (empty: no record).
    - `fills`: the trouble ends when the pod's volume has grown. Likewise, "OOMKilled" ends with a higher memory limit.

    With "answer", the programs at `ports` (empty: all) accept connections and never answer, as after SIGSTOP. The pod
    stays ready, because probes are not simulated. Its successor works. With "vote", a validator answers but waits in
    a late round, until its pod is replaced.

    With "serve", a server logs `lines` repeatedly while it runs (``{count}`` grows). The trouble that is active at
    its start stays until the server restarts.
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

    def words(self, obj: Object, image: str = "") -> str:
        """The message for an object, with replaced placeholders."""
        meta = obj["metadata"]
        text = self.message.replace("{image}", image).replace("{name}", str(meta["name"]))
        return text.replace("{namespace}", str(meta.get("namespace") or ""))


#: Services stay pending without any event
NO_BALANCER = FaultEffect("balance")


@dataclass(slots=True)
class ActiveFaults:
    """The active troubles of one sandbox, by the fault that caused them."""

    active: dict[str, tuple[FaultEffect, str]] = field(default_factory=dict)
    #: the sizes of a pod's volumes when it first found them full, by namespace and pod
    full: dict[tuple[str, str], list[str]] = field(default_factory=dict)
    #: the memory limit in bytes with which a container was first killed, by namespace and container
    exceeded_limits: dict[tuple[str, str], float] = field(default_factory=dict)
    #: the uid of the pod that hangs, by fault, cluster, namespace and owner
    hung_pods: dict[tuple[str, str, str, str], str] = field(default_factory=dict)
    #: called after every change
    listeners: list[Callable[[], None]] = field(default_factory=list)

    def strike(self, key: str, trouble: FaultEffect, target: str) -> None:
        """Add a trouble. `target` is a shell pattern for a name, a namespace, ``namespace/name`` or a cluster."""
        self.active[key] = (trouble, target)
        self._notify_listeners()

    def heal(self, key: str) -> None:
        """Remove a trouble."""
        self.active.pop(key, None)
        self.hung_pods = {place: uid for place, uid in self.hung_pods.items() if place[0] != key}
        self._notify_listeners()

    def _notify_listeners(self) -> None:
        for listener in self.listeners:
            listener()

    def unannounced(self, cluster: str) -> bool:
        """Whether no controller processes the annotations of a cluster's Services."""
        return any(t.at == "announce" and fnmatch.fnmatch(cluster, target) for t, target in self.active.values())

    def has_no_balancer(self, cluster: str) -> bool:
        """Whether the sandbox's load balancer controller is turned off in a cluster."""
        return (NO_BALANCER, f"{cluster}/*") in self.active.values()

    def at(self, where: At, cluster: str, obj: Object, image: str = "") -> FaultEffect | None:
        """The trouble that affects an object at this point. For a pull, the target may also match the `image`."""
        for trouble, target in self.active.values():
            if trouble.at == where and (
                target_matches(target, cluster, obj) or (image and fnmatch.fnmatch(image, target))
            ):
                return trouble
        return None

    def is_hung(self, cluster: str, pod: Object, port: int) -> bool:
        """Whether the program at a pod's port hangs."""
        return self.is_stuck("answer", cluster, pod, port)

    def is_stuck(self, where: At, cluster: str, pod: Object, port: int = 0) -> bool:
        """Whether a trouble affects a pod that it has met first. It spares the pod's successors."""
        for key, (trouble, target) in self.active.items():
            if trouble.at == where and port in (trouble.ports or (port,)) and target_matches(target, cluster, pod):
                view = Pod(pod)
                place = (key, cluster, view.namespace or "", view.owner.name or view.name)
                if self.hung_pods.setdefault(place, view.uid) == view.uid:
                    return True
        return False

    def typing(self, domain: str) -> FaultEffect | None:
        """The trouble that affects the DNS records of a domain."""
        for trouble, target in self.active.values():
            if trouble.at == "type" and fnmatch.fnmatch(domain, target):
                return trouble
        return None


def target_matches(target: str, cluster: str, obj: Object) -> bool:
    """Whether a target pattern matches an object."""
    meta = obj["metadata"]
    name = str(meta["name"])
    namespace = str(meta.get("namespace") or "")
    return any(
        fnmatch.fnmatch(each, target)
        for each in (name, namespace, f"{namespace}/{name}", cluster, f"{cluster}/{namespace}/{name}")
    )

"""CPU, memory, free space and heartbeats, as measured for the pods on a broken path.

A value that is missing or None was not measured, for example because the user has no permission for it.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

from pydantic import ConfigDict, with_config

_STRICT = ConfigDict(extra="forbid")
#: seconds after which a kubelet, which renews its Lease every 10 s, has missed a heartbeat even on a slow network
_HEARTBEAT_TIMEOUT = 20.0
#: a database cannot write its next file with less than this many bytes, or this share of a small volume
_MINIMUM_FREE_BYTES = 64 << 20
_MINIMUM_FREE_SHARE = 0.02


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class ResourceUsage:
    """What a container or a machine uses: `cpu` in cores, `memory` in bytes."""

    cpu: float | None = None
    memory: float | None = None


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class VolumeSpace:
    """The file system of a volume. Sizes are in bytes."""

    capacity: int
    available: int
    has_free_inodes: bool = True

    @property
    def is_full(self) -> bool:
        """Whether writes are likely to fail."""
        minimum = min(_MINIMUM_FREE_BYTES, _MINIMUM_FREE_SHARE * self.capacity)
        return self.available < minimum or not self.has_free_inodes


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class MachineState:
    """A Kubernetes node. `heartbeat_age` is the age of its Lease in seconds. `has_responded`: its kubelet or a pod has."""

    heartbeat_age: float | None = None
    has_responded: bool = False
    usage: ResourceUsage = field(default_factory=ResourceUsage)

    @property
    def is_dead(self) -> bool:
        """A Lease carries the machine's own time, so an old one on a machine that responds only shows a slow clock."""
        return not self.has_responded and (self.heartbeat_age or 0.0) > _HEARTBEAT_TIMEOUT


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class Measurements:
    """The keys are ``namespace/pod/container``, ``namespace/claim``, and the names of Kubernetes nodes."""

    containers: Mapping[str, ResourceUsage] = field(default_factory=dict)
    volumes: Mapping[str, VolumeSpace] = field(default_factory=dict)
    machines: Mapping[str, MachineState] = field(default_factory=dict)

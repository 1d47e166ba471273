"""The record of a kind of cluster that the sandbox can imitate."""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass

from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.workloads.shared_state import Site, World


@dataclass(frozen=True, slots=True)
class Imitation:
    """`apply` changes one running cluster that has its nodes and its StorageClass, before any user can connect."""

    name: str
    description: str
    apply: Callable[[World, Site, SimulatedCluster], Awaitable[None]]

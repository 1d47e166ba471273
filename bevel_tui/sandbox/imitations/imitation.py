"""The record of a kind of cluster that the sandbox can imitate."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from bevel_tui.sandbox.apiserver.cluster import SimulatedCluster
from bevel_tui.sandbox.kubeconfig import KubeconfigEntry
from bevel_tui.sandbox.workloads.shared_state import Site, World


@dataclass(frozen=True, slots=True)
class Imitation:
    """`apply` changes one running cluster that has its nodes and its StorageClass, before any user can connect.

    `edit_entry` gets the cluster's entry in the kubeconfig and the entries of all clusters, and returns the one to write.
    """

    name: str
    description: str
    apply: Callable[[World, Site, SimulatedCluster], Awaitable[None]] | None = None
    edit_entry: Callable[[KubeconfigEntry, Sequence[KubeconfigEntry]], KubeconfigEntry] | None = None

"""Options of a run, and the default timeouts of its steps."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.records.effects import ShownEffects
from bevel_tui.records.steps import StepKind

#: timeout in seconds per step; None: only the timeout of the run applies (the user may create DNS records at any time)
BUDGETS: Mapping[StepKind, float | None] = {
    "namespace": 120.0,
    "secret": 60.0,
    "keys": 60.0,
    "release": 900.0,
    "handoff": 120.0,
    "address": 600.0,
    "dns": None,
    "check": 600.0,
}


def _default_helm_processes() -> int:
    # A Helm process mostly waits for hooks and the API server, so the number of cores would be too low a limit for
    # large networks. Eight processes need about half a gigabyte of memory.
    return max(8, 2 * (os.cpu_count() or 1))


@dataclass(frozen=True, slots=True, kw_only=True)
class RunOptions:
    """Options of a run.

    - `charts`, `gateway_charts`: chart sources that override those of the preset (path, URL or oci://)
    - `timeout`: seconds for the whole run
    - `helm`: driver (``cli``, ``sdk``) or path of a helm binary; None: the best available driver
    - `helm_per_cluster`, `helm_processes`: maximum number of simultaneous Helm operations
    - `purge_data` (destroy): also delete ledger data, keys, and the namespaces that bevel-tui created
    - `allow_destructive`: names of releases and organizations that a deployment may remove with their data; ``genesis``
      permits a new ledger, and ``quorum`` a purge that stops the ledger of the other organizations
    - `shown`: `Preview.shown` of the preview that the user has confirmed. If the run would do more, it changes nothing
      and ends with the code ``confirmation-needed``. None: all effects are accepted
    - `forget_clusters`: clusters that are gone for ever. The preset does not contain them any more, and nothing is removed
      from them
    - `vantage`: run the reachability checks from this machine, from a temporary pod in every cluster, or both; None:
      both after a deployment with changes, else from this machine
    - `retry` (check): seconds for which failed checks are repeated
    - `transaction` (check): also send a transaction without value, if the platform has one
    - `close` (deploy): also close the organizations that an earlier version has left open to strangers
    - `corrections` (deploy): also upgrade the releases that lack a correction of this version
    - `left_alone` (deploy): managed organizations that this run does not change
    - `fail_on_exposure`: a check of exposure fails instead of giving a warning
    """

    kubeconfig: str | None = None
    charts: str | None = None
    gateway_charts: str | None = None
    timeout: float | None = 3600.0
    helm: str | None = None
    purge_data: bool = False
    allow_destructive: tuple[str, ...] = ()
    forget_clusters: tuple[str, ...] = ()
    journal: bool = True
    check: bool = True
    vantage: Literal["here", "clusters", "both"] | None = None
    retry: float = 0.0
    transaction: bool = False
    close: bool = False
    corrections: bool = False
    fail_on_exposure: bool = False
    left_alone: tuple[str, ...] = ()
    shown: ShownEffects | None = None
    helm_per_cluster: int = 8
    helm_processes: int = field(default_factory=_default_helm_processes)
    budgets: Mapping[StepKind, float | None] = field(default_factory=dict)

    def budget(self, kind: StepKind) -> float | None:
        """Return the timeout in seconds for a step of this kind."""
        return self.budgets[kind] if kind in self.budgets else BUDGETS[kind]

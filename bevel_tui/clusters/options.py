"""Run options and the default timeouts for steps."""

from __future__ import annotations

import os
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

from bevel_tui.records.effects import ShownEffects
from bevel_tui.records.steps import StepKind


class IdleTimeout(float):
    """A run's timeout that starts again whenever a node or a transfer makes progress. A plain number never does."""


DEFAULT_TIMEOUT = IdleTimeout(3600.0)
#: Timeout in seconds for each kind of step, which starts again like an `IdleTimeout`. With None, only the run's timeout
#: applies, since users may create DNS records at any time.
BUDGETS: Mapping[StepKind, float | None] = {
    "namespace": 120.0,
    "secret": 60.0,
    "keys": 60.0,
    "release": 900.0,
    "handoff": 120.0,
    "address": 600.0,
    "dns": None,
    "links": None,
    "check": 600.0,
}


def _default_helm_processes() -> int:
    # Helm processes mostly wait for hooks and the API server, so one per core would be too few for large networks.
    # Eight processes use about half a gigabyte of memory.
    return max(8, 2 * (os.cpu_count() or 1))


@dataclass(frozen=True, slots=True, kw_only=True)
class RunOptions:
    """Options for a run.

    - `charts`, `gateway_charts`: chart sources that override the preset's (path, URL or oci://)
    - `timeout`: timeout for the whole run, in seconds. The default is an hour without progress by a node or a transfer
    - `helm`: a driver (``cli`` or ``sdk``) or the path to a helm binary. If None, the best available driver is used
    - `helm_per_cluster`, `helm_processes`: maximum number of concurrent Helm operations
    - `purge_data` (destroy): also delete ledger data, keys, and the namespaces that bevel-tui created
    - `allow_destructive`: the releases and organizations that a deployment may remove along with their data.
      ``genesis`` allows a new ledger, and ``quorum`` allows a purge that halts the ledger for the other organizations
    - `shown`: the `Preview.shown` value of the preview that the user confirmed. If the run would do more than that, it
      changes nothing and fails with the code ``confirmation-needed``. If None, all effects are accepted
    - `forget_clusters`: clusters that are permanently gone and no longer in the preset. Nothing is removed from them
    - `vantage`: whether to run the reachability checks from this machine, from a temporary pod in every cluster, or
      both. The default is both after a deployment that made changes, and this machine otherwise
    - `retry` (check): how long to retry failed checks, in seconds
    - `transaction` (check): also send a zero-value transaction, if the platform supports one
    - `close` (deploy): also secure organizations that an earlier version deployed with insecure defaults
    - `corrections` (deploy): also upgrade releases that are missing a correction from this version
    - `repair` (deploy, preview): only undo drift and recreate what is missing. The network only says how to reach
      the clusters, whose stored preset is used. No edit, correction or pending part of an unfinished change is applied
    - `restores` (deploy): the revision that the preset rolls back to, which the history notes
    - `left_alone` (deploy): managed organizations that this run must not change
    - `set_owner` (deploy): store that this operator runs exactly the managed organizations, regardless of the records
    - `ignore_links` (deploy): install new nodes even if a link that they need is blocked
    - `waits_for_others` (deploy): wait for other operators. Otherwise, the run ends with the outcome ``waiting`` when
      its own part is done
    - `fail_on_exposure`: also fail the checks for exposure that the preset has chosen
    """

    kubeconfig: str | None = None
    charts: str | None = None
    gateway_charts: str | None = None
    timeout: float | None = DEFAULT_TIMEOUT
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
    restores: int | None = None
    fail_on_exposure: bool = False
    left_alone: tuple[str, ...] = ()
    set_owner: bool = False
    shown: ShownEffects | None = None
    helm_per_cluster: int = 8
    helm_processes: int = field(default_factory=_default_helm_processes)
    budgets: Mapping[StepKind, float | None] = field(default_factory=dict)
    ignore_links: bool = False
    repair: bool = False
    waits_for_others: bool = True

    def budget(self, kind: StepKind) -> float | None:
        """Return the timeout in seconds for a step of this kind."""
        return self.budgets[kind] if kind in self.budgets else BUDGETS[kind]

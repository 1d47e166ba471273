"""What earlier runs of a network have left, and what this run changes about it."""

from __future__ import annotations

from dataclasses import dataclass, field

from bevel_tui.clusters.state.fingerprints import Fingerprint
from bevel_tui.clusters.state.recorded_state import StoredHistory
from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.deploy.decide.loss_gate import Verdict
from bevel_tui.deploy.decide.obsolete_releases import RemovalSteps
from bevel_tui.kube.permit import Permit
from bevel_tui.network.history import Past
from bevel_tui.records.effects import Effect
from bevel_tui.records.steps import Step


@dataclass(slots=True)
class RunHistory:
    """Written by `replan.make_final_plan`, before any step runs.

    - `config_maps`: the ConfigMaps of the network as this run found them, by cluster
    - `former_state`, `new_state`: the recorded state of the network before this run, and the one that it plans with
    - `former_steps`, `removals`: the steps of the previous plan, and those of them to be removed
    - `effects`: changes of the preset that destroy data or that the ledger does not support
    - `losses`, `renamed_clusters`: keys that are missing according to the recorded state, and clusters with new names
    - `cluster_uids`: the identity of each cluster, for the inventories that this run writes
    - `fingerprints`: the fingerprint of each organization, for the founding records that this run writes
    - `verdicts`, `permit`: the irreversible changes that the gate refuses or leaves out, and those that it allows
    - `was_deployed`: whether all ledger releases of the recorded state were deployed before this run
    - `revoking`: the organizations that revoke certificates or compare their revocation lists, each with its cluster
    """

    config_maps: dict[str, StoredHistory] = field(default_factory=dict)
    former_state: Past | None = None
    new_state: Past | None = None
    former_steps: tuple[Step, ...] = ()
    removals: RemovalSteps = field(default_factory=RemovalSteps)
    effects: tuple[Effect, ...] = ()
    losses: tuple[IrreversibleChange, ...] = ()
    renamed_clusters: tuple[IrreversibleChange, ...] = ()
    cluster_uids: dict[str, str] = field(default_factory=dict)
    fingerprints: dict[str, Fingerprint] = field(default_factory=dict)
    verdicts: tuple[Verdict, ...] = ()
    permit: Permit = field(default_factory=Permit)
    was_deployed: bool = False
    revoking: dict[str, str] = field(default_factory=dict)

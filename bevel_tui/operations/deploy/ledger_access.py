"""Another import path for `clusters.cluster_ledger`."""

from bevel_tui.clusters.cluster_ledger import ClusterLedger

__all__ = ["ClusterLedger"]

"""The former place of `deduplicating_client`, until its last importer has moved."""

from bevel_tui.clusters.kube.deduplicating_client import is_remembering

__all__ = ["is_remembering"]

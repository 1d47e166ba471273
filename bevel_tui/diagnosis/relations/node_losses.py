"""The former location of these functions, until their callers import them from `diagnosis.health`."""

from bevel_tui.diagnosis.health.node_losses import list_node_losses
from bevel_tui.diagnosis.health.stop_states import evaluate_restart

__all__ = ["evaluate_restart", "list_node_losses"]

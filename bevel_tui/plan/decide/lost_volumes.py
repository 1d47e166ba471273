"""Former import path of `second_ledger`."""

from bevel_tui.plan.decide.second_ledger import OLDER_VOLUME, list_lost_channels

__all__ = ["OLDER_VOLUME", "list_lost_channels"]

"""Keep a released import path working. The code is in `platforms.common.interop.network_yaml`."""

from bevel_tui.platforms.common.interop.network_yaml import Options

__all__ = ["Options"]

"""Keep a released import path working. The code is in `interop.network_yaml.write`."""

from bevel_tui.interop.network_yaml.write import Exported

__all__ = ["Exported"]

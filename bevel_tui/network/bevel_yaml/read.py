"""Keep a released import path working. The code is in `interop.network_yaml.read`."""

from bevel_tui.interop.network_yaml.read import Imported

__all__ = ["Imported"]

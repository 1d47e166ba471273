"""Keep a released import path working. The code is in `interop.adoption.releases_to_networks`."""

from bevel_tui.interop.adoption.releases_to_networks import Adopted, RunningNetwork

__all__ = ["Adopted", "RunningNetwork"]

"""Deprecated location of `Options`, to be removed after one release. Import it from `bevel_tui.api` instead."""

from bevel_tui.platforms.common.interop.network_yaml import Options

__all__ = ["Options"]

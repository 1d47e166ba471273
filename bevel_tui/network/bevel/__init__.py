"""Deprecated location of `bevel_tui.interop.network_yaml`, to be removed after one release."""

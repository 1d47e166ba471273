"""Deprecated location of `bevel_tui.network.bevel_yaml`, to be removed after one release."""

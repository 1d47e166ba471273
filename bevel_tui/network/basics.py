"""Deprecated location of `SecretRef`, to be removed after one release. Import it from `bevel_tui.api` instead."""

from bevel_tui.records.fields import SecretRef

__all__ = ["SecretRef"]

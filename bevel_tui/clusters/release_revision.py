"""Moved to `records.release_revision`."""

from bevel_tui.records.release_revision import Record

__all__ = ["Record"]

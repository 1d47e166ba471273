"""Moved to `plan.running.fingerprints`."""

from bevel_tui.plan.running.fingerprints import (
    ANNOTATION,
    KEY,
    Fingerprint,
    contradicts,
    format_mark,
    is_replaced,
    list_password_secrets,
    list_secrets,
    read_mark,
    read_recorded,
    take_fingerprint,
)

__all__ = [
    "ANNOTATION",
    "KEY",
    "Fingerprint",
    "contradicts",
    "format_mark",
    "is_replaced",
    "list_password_secrets",
    "list_secrets",
    "read_mark",
    "read_recorded",
    "take_fingerprint",
]

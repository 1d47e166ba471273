"""The names of the patches that depend on a chaincode's settings."""

from bevel_tui.platforms.fabric.patch_names import (
    APPROVED_COLLECTIONS,
    CHANNEL_JOB,
    LEDGER_SEQUENCE,
    SERVER_ID,
    SERVER_READINESS,
)

__all__ = ["APPROVED_COLLECTIONS", "CHANNEL_JOB", "LEDGER_SEQUENCE", "SERVER_ID", "SERVER_READINESS"]

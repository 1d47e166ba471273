"""The observed state of the clusters as one immutable value, and parsers for the stored formats. Performs no I/O.

`ObservedState` distinguishes between a missing object, a forbidden read and no response.

Clusters are identified by UID. Every command resolves a preset or a network name to clusters through `placement`.
Conflicting records, such as those left by a restore drill or a move (docs/backup.md), are never merged.

The ledger's own member list, matched by key, takes precedence over the stored records (`ledger_members`). If a running
ledger's list cannot be read, deleting a voter needs consent.
"""

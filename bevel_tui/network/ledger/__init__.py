"""Judge a ledger by its nodes: its quorums, forks and progress, and the losses that it survives. Does no I/O."""

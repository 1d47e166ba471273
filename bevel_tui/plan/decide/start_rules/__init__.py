"""The rules that prevent a second ledger: `raft_rule` for Fabric's orderers, and `bft_rule` for the other ledgers."""

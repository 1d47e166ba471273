"""The rules that prevent a second ledger: `raft_rule` for Fabric's orderers, and `bft_rule` for the other ledgers.

Before a voter starts on an empty or older volume, they ask whether a quorum could form without the newest block that
any node holds. `classify_nodes` decides which nodes those are. All three are checked against a model
(docs/development/testing.md). `recovery.ledger_copies` collects their facts, `recovery.second_ledger` words their
refusals, and `steps.returning_nodes` turns their stages into waits (docs/recovery.md).
"""

"""The ledger's nodes in a cluster: what they answer, and how one is stopped and started again."""

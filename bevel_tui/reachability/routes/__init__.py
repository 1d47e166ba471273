"""Check that the objects that route traffic from a cluster's gateway to its ledger nodes match the plan."""

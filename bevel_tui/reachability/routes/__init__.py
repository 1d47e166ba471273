"""Compare a cluster's routes, which are the objects between the gateway and the ledger, with the plan."""

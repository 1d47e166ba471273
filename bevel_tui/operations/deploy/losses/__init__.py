"""Recovery of what a network has lost: objects that can be made again, and the nodes that still have the ledger."""

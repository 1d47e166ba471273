"""Whether a ledger takes transactions, from whom, and which link of their path is broken. Pure."""

"""Code shared by all ledger simulations."""

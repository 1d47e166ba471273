"""What the simulations of all ledgers share."""

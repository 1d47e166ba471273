"""Code shared by the Besu and GoQuorum simulations."""

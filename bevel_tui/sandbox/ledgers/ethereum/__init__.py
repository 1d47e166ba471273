"""What the simulations of Besu and GoQuorum share."""

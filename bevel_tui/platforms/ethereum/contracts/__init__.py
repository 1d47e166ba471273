"""The user's contracts on Besu and GoQuorum: compiled artifacts, their records in the clusters, and calls."""

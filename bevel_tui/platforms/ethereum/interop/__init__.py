"""Import, export and adopt Besu and GoQuorum networks."""

"""GoQuorum simulation for the sandbox."""

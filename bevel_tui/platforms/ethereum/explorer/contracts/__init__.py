"""Deploy, record and call the user's contracts on Besu and GoQuorum."""

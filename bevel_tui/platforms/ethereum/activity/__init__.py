"""Ask a Besu or GoQuorum node what a wallet would, and read its newest blocks and its pool. Nothing is written."""

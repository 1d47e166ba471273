"""Call chaincodes through a peer's Gateway service, and generate a sample client that does the same."""

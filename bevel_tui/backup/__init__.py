"""Back up and restore the data that an organization cannot recover from other nodes, using one encrypted file."""

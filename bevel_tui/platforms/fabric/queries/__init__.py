"""Ask peers and orderers for block hashes, private data, definitions and members."""

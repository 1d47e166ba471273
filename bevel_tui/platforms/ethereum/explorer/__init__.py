"""Read the blocks of Besu and GoQuorum, deploy and call contracts, and write the files with which clients connect."""

"""Read the files in the volume of a stopped peer or orderer."""

"""Read a Substrate chain's blocks."""

"""The simulation of Besu."""

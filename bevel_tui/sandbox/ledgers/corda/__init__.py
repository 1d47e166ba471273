"""The simulation of Corda."""

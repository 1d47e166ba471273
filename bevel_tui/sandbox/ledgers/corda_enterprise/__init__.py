"""The simulation of Corda Enterprise."""

"""The simulation of GoQuorum."""

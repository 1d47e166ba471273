"""The simulation of Substrate."""

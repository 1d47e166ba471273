"""The simulation of Indy."""

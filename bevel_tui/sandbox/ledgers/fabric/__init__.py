"""The simulation of Fabric."""

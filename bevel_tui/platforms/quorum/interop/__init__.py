"""Adopt GoQuorum networks. Import and export are in `ethereum.interop`."""

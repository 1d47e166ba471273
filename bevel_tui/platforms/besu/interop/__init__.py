"""Adopt Besu networks. Import and export are in `ethereum.interop`."""

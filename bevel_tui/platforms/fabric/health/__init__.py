"""Health checks for a running Fabric network: its components, its channels, and a test transaction."""

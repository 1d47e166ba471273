"""Health checks for Tessera, the private transaction manager."""

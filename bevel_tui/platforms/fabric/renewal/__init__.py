"""Renew Fabric's certificates. The work is done in Jobs, because the private keys must not leave their cluster."""

"""Check that clients and nodes can reach a network: its DNS names, gateways, TLS certificates and protocols.

`check_kinds.toml` declares the checks, and `checks` runs them. `operations.deploy.probe` connects them to the clusters.
"""

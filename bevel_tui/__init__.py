"""Deploy Hyperledger Bevel networks over several Kubernetes clusters, check them and diagnose problems."""

__version__ = "0.13.0"

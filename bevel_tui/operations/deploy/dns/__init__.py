"""Gateway addresses and their DNS records. These are steps in the plan because nodes reach their peers by hostname.

bevel-tui queries the authoritative servers first, because resolvers cache negative responses (docs/gateways.md). The check
steps then test connections from the user's machine and from a pod in every cluster (docs/troubleshooting.md).
"""

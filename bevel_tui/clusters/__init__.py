"""Connect to clusters, and read and store bevel-tui's data in them.

This package is shared by deployments, backups, renewals and watches, so it must not depend on the steps of any of them.

The request cache belongs to the connection. An observation opens one client per cluster (`shared_connections`). The
cache is dropped on the first write, watch or wait, so it never has to be invalidated. Polling loops must call
`end_observation()`.
"""

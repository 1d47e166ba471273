"""Connect to clusters, and read and store bevel-tui's data in them.

This package is shared by deployments, backups, renewals and watches, so it must not depend on the steps of any of them.
"""

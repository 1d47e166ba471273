"""Decide which certificates to renew, based on the Secrets observed in the clusters. Does no I/O."""

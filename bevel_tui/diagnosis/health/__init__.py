"""Determine whether a ledger accepts transactions, and from which organizations. Does no I/O.

If transactions fail, this package also finds the broken link on the path from the client to the ledger.

A node is healthy if it responds. Readiness, logs and events are only hints. The diagnosis finds the root cause by
following the broken path from the failing link to its pod, volume and Kubernetes node, and measures only the pods on
that path. The measurements include TCP retransmissions from the pods' socket tables, which `packet_loss` uses to detect
packet loss between clusters.

A cause must fit all observations. `observations` turns checks, probe pods, relayed queries and logs into one type, and
`reachability.trace.elimination` tests each suspect against them. To use new evidence, add
a source of observations.
"""

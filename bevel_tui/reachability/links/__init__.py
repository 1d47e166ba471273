"""Test whether each cluster can reach each gateway, even before the ledger's nodes exist.

A link is the path from the pods of one cluster, or from this machine, to one gateway. The test needs no responder
behind the gateway, because that would need routes, exposure and cleanup. The price is that a port without a node is
*idle*: a gateway refuses it just like a firewall, and some load balancers drop it. A link is therefore passed, blocked
or unproven, and only a blocked link may hold a deployment.

`link_target` describes a gateway, `evaluate_link` is the only judge of the readings, and `link_results` puts its verdict
into words. `path_checks` applies them to a network whose nodes are installed. Only `local_probe` does I/O.
"""

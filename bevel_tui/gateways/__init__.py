"""Gateway modules, each of which plans the releases that expose a cluster's endpoints to the network.

Fabric's clients verify each node's own certificate, so its routes pass TLS through and select the node by server name.
The other ledgers' peer-to-peer protocols carry no hostname, so each node gets a TCP port. HTTP is routed by host.

Bevel's charts contain the routes for Fabric behind HAProxy Ingress, and for the other ledgers behind Emissary-ingress.
For other combinations, bevel-tui plans the routes. A running network can only move to those, because the charts' routes
cannot be checked in advance.
"""

"""Query, stop and restart the ledger nodes in a cluster.

The ledger is asked, not inferred. A platform lists its `NodeQuestion`s in `NodeMetrics`, and `node_sessions` asks them
over one connection per node. Any other caller gets such a session from `open_node`, and a node's height from
`read_head`. The answers are stored in the snapshot: our own requests as a client, a chain's newest blocks, and the
ledger's configuration. Inference from counters only covers what could not be asked.
"""

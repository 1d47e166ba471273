"""Compare a ledger's nodes with their siblings, which finds faults that no rule knows. Does no I/O.

1. `replicas` groups the nodes that do the same job, and says which of them work.
2. Each node is described as a set of `Trait`s: `snapshot_traits` has those that every snapshot shows, and the other
   ``..._traits`` modules describe what `operations.watch.pod_readings` reads once a node has failed. Whatever the plan
   determines is described as the deviation from the node's own release, so intended differences never appear.
3. `compare` returns the traits in which one node differs from the others.
4. `agreement` reports those in which replicas must agree, even if all of them work. `first_suspects` attaches the
   others to the causes that the rules have found, and blames the newest if a cause is only a symptom.

The peers' state is compared with their blocks, in `diagnosis.health`, because it decides who counts as an endorser.
"""

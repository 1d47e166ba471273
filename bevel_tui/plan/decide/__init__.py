"""Pure, synchronous rules that turn a preset, the observed state and a command into a proposal.

A rule reads `ObservedState` and never contacts a cluster. It compares the current state with the state that would
result, so the same rules cover every command and repair. A run only carries out effects that the user has been shown
(`consent`). If a rule needs data that has not been read yet, `clusters.observe` fetches it in another round, so a
command only requires the permissions that its own rules need.

Start reading at `decide`. Each folder has the rules for one subject, and `gate` turns their effects into refusals.
"""

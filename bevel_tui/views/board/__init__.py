"""The one picture of a network: a row for each organization, and a column for each thing that a transaction passes.

A `Board` is a pure value. `running_network` builds it from a snapshot, a deployment builds it from its events, and
`layout` draws it for every command and screen, so that no two of them can disagree about a cell.
"""

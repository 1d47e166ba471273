"""Give the user's own AI assistant read-only access to diagnostics.

bevel-tui never calls a model or runs anything that a model wrote. `evidence` implements the queries on top of `api`,
and `server` exposes them as Model Context Protocol tools.
"""

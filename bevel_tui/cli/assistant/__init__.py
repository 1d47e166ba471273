"""Read-only evidence for the user's own assistant.

bevel-tui sends nothing to a model and runs nothing that a model wrote. `evidence` answers questions from `api`, and `server`
offers them as tools of the Model Context Protocol.
"""

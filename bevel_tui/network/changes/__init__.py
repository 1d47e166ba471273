"""The permanent facts of a running network, what an edit would do to it, and which edits to suggest. Does no I/O."""

"""Facts about ledger versions: which are current, which can start, and which convert their data.

Default versions are in `versions.toml`. `node_options.toml` says what happens if a preset's `env` or `values` change a
node's options.
"""

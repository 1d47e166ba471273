"""A network's records, which are stored in its clusters. bevel-tui never bases a decision on a local state file."""

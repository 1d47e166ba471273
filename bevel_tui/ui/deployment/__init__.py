"""The screens that follow a run and show its reachability checks."""

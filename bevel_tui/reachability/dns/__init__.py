"""DNS checks that verify whether a name points to its gateway, and find the cause if it does not."""

"""The observed state of the clusters as one immutable value, and parsers for the stored formats. Performs no I/O."""

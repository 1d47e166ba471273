"""Import, export and adopt Corda Enterprise networks."""

"""Import, export and adopt Corda networks."""

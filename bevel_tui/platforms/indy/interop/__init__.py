"""Import, export and adopt Indy networks."""

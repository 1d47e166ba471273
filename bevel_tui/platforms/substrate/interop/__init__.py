"""Import, export and adopt Substrate networks."""

"""Import, export and adopt Fabric networks."""

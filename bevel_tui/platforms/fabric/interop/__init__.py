"""Convert Fabric networks to and from Bevel's network.yaml, for `import` and `export`."""

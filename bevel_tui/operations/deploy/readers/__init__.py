"""Fetch the data that `decide` asks for and that the Kubernetes API cannot serve."""

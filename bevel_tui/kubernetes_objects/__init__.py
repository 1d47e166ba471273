"""Kubernetes logic that needs no cluster access: kinds, readiness, manual changes and permits."""

"""Kubernetes logic that needs no cluster access, such as kinds, readiness and permits for destructive changes."""

"""Simulates the Kubernetes controllers and the kubelet, acting purely as an HTTP client of the API server."""

"""Minimal clients for the protocols that the checks use: TCP, TLS, HTTP, gRPC, WebSocket and RLPx."""

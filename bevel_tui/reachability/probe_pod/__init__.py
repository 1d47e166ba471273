"""Checks that run in a pod, to verify that pods can resolve and reach the gateways of all clusters."""

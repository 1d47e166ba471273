"""Helm support: chart sources, private chart copies for installation, and two interchangeable drivers.

Each Helm operation runs in a separate process and does not wait for pods. `operations.deploy.install` does the waiting.
"""

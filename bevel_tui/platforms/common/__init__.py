"""The `Platform` record, and the code that all ledgers share.

Two patches work on any chart: `pod_policy` (pod settings) and `container_changes` (images, variables and probes).
"""

"""Evaluate what the ledgers report about their own configuration: recent changes, and differences from the preset.

A change is only a suspect for failures at a stage that the setting affects, so it never explains a pod that is down. A
setting that stops transactions by itself comes first, and then the newest change.
"""

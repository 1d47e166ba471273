"""Deployment, check and removal of a plan. The package emits events and never prints, so that every view shows the same run.

A run begins in `entry_points`. `prepare` only reads, and decides what each step does. `execute_plan` then makes the changes.
"""

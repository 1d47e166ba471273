"""Deployment, check and removal of a plan. The package emits events and never prints, so that every view shows the same run.

A run begins in `entry_points`. `deploy_network` and `destroy_network` show its three parts: observe, decide, execute.
"""

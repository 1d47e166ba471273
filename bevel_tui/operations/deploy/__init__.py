"""Deploy, check and remove networks. This package emits events and never prints, so every view shows the same run.

Runs start in `entry_points`. See `deploy_network` and `destroy_network` for the three phases of a run: observe, decide
and execute.
"""

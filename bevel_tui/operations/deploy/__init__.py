"""Deploy, check and remove networks. This package emits events and never prints, so every view shows the same run.

Runs start in `entry_points`. See `deploy_network` and `destroy_network` for the three phases of a run: observe, decide
and execute.

A deployment passes through `deploy_network`, `execute`, `execute_plan`, `run_step`, `install.release_step` and
`install.apply_release`, which calls Helm. `plan --diff`, `status`, `dns` and `ledger` stop before `execute`. Commands
that make changes acquire a Lease, then observe and decide again.
"""

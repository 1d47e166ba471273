"""Preflight checks for a cluster, shared by the wizard, `doctor`, `plan --diff`, `deploy` and `diagnose`.

Each rule is a pure function that returns a `Problem`. An error means that the deployment is certain to fail, and
anything else is a warning. Objects that cannot be read never cause an error.
"""

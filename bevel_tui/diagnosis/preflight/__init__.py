"""Checks of a cluster before it is changed. The wizard, `doctor`, `plan --diff`, `deploy` and `diagnose` all use these rules.

Each rule is a pure function that returns a `Problem`. An error means that the deployment is certain to fail, and everything
else is a warning. Objects that cannot be read never lead to an error.
"""

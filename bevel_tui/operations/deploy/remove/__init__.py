"""Remove a network (`destroy`), clear it from a cluster that it has left (`cleanup`), or roll back a run.

A rollback uses the same removal steps as `destroy`, in the same order.
"""

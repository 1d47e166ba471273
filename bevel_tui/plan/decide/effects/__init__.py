"""Derive effects by comparing the live Kubernetes objects with the result of a run, as `terraform plan` does.

`applied_objects` and `removed_objects` list the changes in a proposal, and `object_effects` classifies them by kind and
field. `step_effects` adds the consequences for the nodes and the ledger. Objects are compared because a list of preset
fields could never be complete.
"""

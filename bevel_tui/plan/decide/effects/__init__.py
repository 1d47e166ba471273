"""Derive effects by comparing the live Kubernetes objects with the result of a run, as `terraform plan` does.

`applied_objects` and `removed_objects` list the changes in a proposal, and `object_effects` classifies them by kind and
field. `step_effects` adds the consequences for the nodes and the ledger. Objects are compared because a list of preset
fields could never be complete.

Rules in the other folders cover what the objects cannot show, such as quorum. `kubernetes_objects.comparison` uses
field managers to detect manual changes. The changed values are masked unless their format is known to be harmless.
"""

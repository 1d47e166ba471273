"""Effects derived from Kubernetes objects: what a run will leave is compared with what is live, as in `terraform plan`.

`applied_objects` and `removed_objects` list the changes of a proposal, and `object_effects` classifies them by kind and field.
`step_effects` adds what that means for the nodes and the ledger. A list of preset fields could never be complete.
"""

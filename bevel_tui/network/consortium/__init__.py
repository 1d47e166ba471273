"""The rules by which separate operators run one network: what they must agree on, and who may speak for whom.

Each operator deploys its own copy of the preset. `terms` selects the part that all copies must share, and `agreement`
compares it with what the others have published. Their bundles pass through a place that nobody trusts, so `signatures`
ties each one to a key in the preset. This package does no I/O.
"""

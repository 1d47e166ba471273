"""The interfaces that a platform uses to read its ledger and call contracts.

They belong to the core rather than the explorer, because the checks and the member readers use them too.
"""

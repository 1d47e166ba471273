"""Announce the changes that deploying the previous preset would not undo. Announcements never need consent.

`way_back` asks the change rules about deploying the previous preset afterwards, and announces what they would refuse.
`tests/laws/test_reverting_changes.py` checks this for every ledger.
"""

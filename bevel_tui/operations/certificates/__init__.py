"""Enrol and revoke users, and keep the expiry alert current. A deployment does this, and `renewal` builds on it."""

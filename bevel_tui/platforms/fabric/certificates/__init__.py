"""Enrol, extend and revoke Fabric's certificates, in Jobs, because the private keys must not leave their cluster.

Fabric has no `renewal` folder. A deployment enrols and revokes users and replaces administrators with the same Jobs that
`renew` runs, so all of this belongs to the core.
"""

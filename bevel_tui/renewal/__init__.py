"""Renew certificates while keeping their keys, restarting one node at a time.

The core never imports this part. `renew` runs the command, and `decide/` has its rules. A ledger's self-signed
certificates are in `platforms/LEDGER/renewal.py`. The Jobs that work with a CA stay in the core, in
`operations.certificates` and `platforms/*/certificates`, because a deployment enrols and revokes users with them.
"""

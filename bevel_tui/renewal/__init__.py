"""Renew certificates while keeping their keys, restarting one node at a time.

The core never imports this part. `renew` runs the command, and `decide/` has its rules. The Jobs that a deployment
needs too are in `operations.certificates`.
"""

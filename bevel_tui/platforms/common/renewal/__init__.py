"""What only `renew` needs from the ledgers: the certificates that it signs itself.

Deployments also issue and revoke certificates at an organization's CA, so that code is in `common.certificates`.
"""

"""Renew certificates while keeping their keys, restarting one node at a time.

The core never imports this part. `renew` runs the command, and `decide/` has its rules. A ledger's self-signed
certificates are in `platforms/LEDGER/renewal.py`. The Jobs that work with a CA stay in the core, in
`operations.certificates` and `platforms/*/certificates`, because a deployment enrols and revokes users with them.

Only the pods that read a certificate restart: Fabric's nodes, Tessera, and Corda's network services. A Fabric CA is
extended by its original validity period. A CA from another issuer is skipped, because signing it with its own key would
break its chain.
"""

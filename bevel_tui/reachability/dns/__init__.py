"""DNS checks that verify whether a name points to its gateway, and find the cause if it does not.

A name is looked up in the hosts file and at its authoritative servers. If they do not return the expected address, this
machine's resolvers and those in `dns.resolvers` are queried, and `deploy` and `check` then try from a pod. Behind a
`gateway_address`, pods and private zones may resolve it to a private address of the gateway (split DNS).
"""

"""Clusters on the user's machine, for `deploy --local`: a thin layer over kind.

Each cluster is one container. Its address serves as the address of the gateway, so no load balancer runs. CoreDNS answers for the
domains, so no DNS zone is needed. On macOS and Windows, and with a rootless engine, the host cannot reach containers' addresses. So
on every system it uses only ports that are published on loopback.
"""

"""Run clusters on the user's machine for `deploy --local`. This is a thin layer over kind.

Each cluster is a single container whose IP address doubles as the gateway address, so no load balancer is needed.
CoreDNS serves the domains, so no DNS zone is needed either. The host cannot reach container addresses on macOS, on
Windows or with a rootless engine, so on every platform it connects only through ports published on loopback.
"""

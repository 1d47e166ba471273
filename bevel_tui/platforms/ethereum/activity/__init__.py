"""Ask a Besu or GoQuorum node what a wallet would, and read its newest blocks and its pool. Nothing is written.

The requests use a forwarded port, so they need no token and work with every `exposure.rpc`. They test neither the
gateway nor an account allowlist. GoQuorum does not say how long a transaction has waited, so its pool is not tested.
"""

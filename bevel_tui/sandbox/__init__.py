"""Simulated clusters for `demo`, `--sandbox` and the tests.

The sandbox simulates only bevel-tui's environment: API servers, kubelets, load balancers, DNS, gateways and ledger
nodes. bevel-tui itself runs unchanged. Tests compare its API servers with responses recorded from a real one.
"""

"""The protocols that the ledgers' `explorer` folders implement, and the pod that reads nodes without a route."""

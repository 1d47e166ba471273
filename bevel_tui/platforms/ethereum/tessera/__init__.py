"""Checks of Tessera, the manager of private transactions."""

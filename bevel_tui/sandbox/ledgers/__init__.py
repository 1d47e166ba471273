"""Simulations of the ledgers. Each folder has the name of its folder in `platforms/`.

The sandbox loads three optional modules of a folder: `programs` (`CONTAINERS`), `services` (`SERVICES`) and `faults`
(`FAULTS`).
"""

"""Ledger simulations, with one folder per ledger, named after the matching folder in `platforms/`.

The sandbox loads three optional modules from each folder: `programs` (`CONTAINERS`), `services` (`SERVICES`) and
`faults` (`FAULTS`).
"""

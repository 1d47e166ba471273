"""The Network model, with the code that loads, saves and validates it. Only reading files involves I/O.

`changes` compares a preset with the network that runs, and `ledger` judges the nodes of a ledger.
"""

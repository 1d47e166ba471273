"""The knowledge base: known messages of other programs, stored as TOML so that they can be edited without Python.

`entries` describes the format of the tables. `advice` loads the remedies that entries and rules share.
"""

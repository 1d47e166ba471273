"""The catalogue behind `bevel-tui help CODE` and docs/reference/changes.md.

`catalogue` joins the tables that the program already has with the TOML files in this folder, which `tables` reads.
Nothing else loads them. tests/cli/test_codes.py finds the codes in the source, and fails if one has no entry.
"""

"""Build a Network from the user's answers. This package defines the questions, proposes defaults and validates the
answers.

The interactive wizard and `bevel-tui setup --plain` share these declarations, which are derived from the Network's
models.
"""

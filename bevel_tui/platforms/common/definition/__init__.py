"""The members of `Platform` that the core reads: one base class for each reader, with the protocols of its modules.

Only `Platform` is ever instantiated, so the base classes skip the generated methods, which would slow the start.
"""

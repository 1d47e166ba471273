"""The members of `Platform`, in one base class for each reader, next to the protocols of the modules that it loads.

Only `Platform` is ever instantiated, so the base classes skip the generated methods, which would slow the start.
"""

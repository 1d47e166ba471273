"""Select the log lines that explain a failure.

The collector and the rules share this code, so they pick the same lines.
"""

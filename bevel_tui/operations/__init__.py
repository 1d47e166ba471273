"""The logic behind the commands, with one package per feature.

Operations emit events or return values; they never print.
"""

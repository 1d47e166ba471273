"""The diagnosis rules, grouped by subject.

Each rule is a pure function that takes a snapshot and yields findings. `all_rules` lists them.

A rule only sees the kinds and fields that `operations.watch.watched_kinds` keeps.
"""

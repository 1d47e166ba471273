"""The code that Besu and GoQuorum share, and the preset fields of both.

Code that applies to only one of them belongs in `besu` or `quorum`, such as Besu's genesis, funded accounts and
allowlist.
"""

"""Link related findings, so that each fault is reported once, as a root cause with its consequences.

What stops the ledger comes first, then what blocks an organization, and then failed nodes that the quorums tolerate.
Causes on the broken path precede errors elsewhere, and a log line only counts if no newer evidence contradicts it.
"""

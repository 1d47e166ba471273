"""The one place that decides who is working. Start reading at `ledger.judge_ledger`.

    evidence      the input: what is known about each node, and what the ledger says about itself
    figures       whether what a node reports can be true
    nodes         whether each node is taking part
    members       the nodes behind each service, with the voters from the ledger's own list
    consensus     whether the voters order transactions
    endorsement   whether an organization can collect enough endorsements
    clients       whether an organization's clients can send transactions

Every answer is yes, no or unknown. "Yes" needs a test that passed, and "no" needs one that failed. Everything here is
pure.

The Ledger line, the stop rule, the recovery rules and the dashboard build its `Evidence` from whatever they have read,
and missing evidence never causes a "no". `tests/laws/test_consistent_verdicts.py` checks that the commands agree,
and `tests/laws/test_proven_verdicts.py` states what a "yes" needs.
"""

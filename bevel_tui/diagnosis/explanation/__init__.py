"""The one list of causes that every command, screen and stalled deployment shows. Start at `explain.explain_diagnosis`.

    model             `CauseList` and `ExplainedCause`
    groups            which findings are the same cause, and the words for it
    finding_subject   the title of a finding
    locations         where a cause lies: in nodes, a gateway, a name, a link or a cluster
    effects           what the causes cost the ledger, and whether one repair is enough
    failed_checks     which cause is behind a failed check or a broken path
    explained_check   a check that carries its cause

Views only format this list. `tests/laws/test_consistent_verdicts.py` checks that they agree.
"""

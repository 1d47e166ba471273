"""The one value per network from which the dashboard draws its board, its causes and its history.

`evaluate` builds a `Situation` with the network's state, outages, quorums and causes. It only arranges the verdict and
the `CauseList`; `diagnosis.recovery` recognizes the symptoms that pass after a repair.
`tests/views/situation/test_situation_laws.py` checks that the five displays agree.
"""

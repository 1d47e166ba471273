"""Which ledger a command acts on.

`choose_identity` gives a deployment the identity to record, and `expected_ledger` refuses to mix two ledgers or to
delete one that the user may not mean. `plan.observed.ledger_identity` says what identities prove. `consortium` compares
the preset with those of the ledger's other operators.
"""

"""Turn a snapshot into findings. There is no I/O, so a saved snapshot gives the same diagnosis on any machine.

`diagnose` runs the pipeline: rules/ detects problems, remedies/ and causes/ refine and link them, and a final step
masks secrets. Each step relies on codes and `Finding.facts`, never on the wording produced by an earlier step.
messages/ and knowledge/ interpret the output of other programs.

A finding is rendered once. Rules report a `FindingDraft`. Other evidence is added as a `Clue`, whose `Remedy` is a
candidate with the strength of that evidence. `finish_finding` chooses the best, accounts for refused deployments, masks
secrets and returns the `Finding`. Stages select codes by their roles in `knowledge/codes.toml`.
"""

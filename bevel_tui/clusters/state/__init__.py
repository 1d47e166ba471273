"""A network's records, which are stored in its clusters. bevel-tui never bases a decision on a local state file.

Each cluster has an inventory (the ConfigMap ``bevel-tui-<network>`` in the ``bevel-tui`` namespace), and each release
has labels. The next run reads them, skips completed steps and repairs the rest (docs/development/repair.md), so a run
can be resumed from any machine. Local journals are only used for reports.
"""

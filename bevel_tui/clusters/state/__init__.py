"""A network's records, which are stored in its clusters. bevel-tui never bases a decision on a local state file.

Each cluster has an inventory (the ConfigMap ``bevel-tui-<network>`` in the ``bevel-tui`` namespace), and each release
has labels. The next run reads them, skips completed steps and repairs the rest (`plan.decide.repair_table`), so a run
can be resumed from any machine. Local journals are only used for reports.

The inventory has the applied preset. ``bevel-tui-<network>.founding`` records the genesis, the organizations and their
ports, and ``bevel-tui-<network>.material-<n>`` holds the public files for starting without another cluster. None has
secrets. Backups include them all, and only ``destroy --purge-data`` deletes them all.

The ``bevel-tui.dev`` annotations on Secrets, claims and namespaces record which ledger the data belongs to and which
versions have opened it, which protects it even if the records are lost. Adopted organizations have no such fingerprint.
"""

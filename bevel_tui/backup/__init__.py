"""Back up and restore the data that an organization cannot recover from other nodes, using one encrypted file.

The core never imports this part. `take_backups` and `restore` run the commands, `decide/` has their rules, and
`backup_file` defines the format.

The pods that read and fill volumes stay in the core, in `operations.volumes`, because a deployment copies chains with
them.
"""

"""Back up and restore the data that an organization cannot recover from other nodes, using one encrypted file.

The core never imports this part. `backup_folder` runs the commands, `decide/` has their rules, and
`backup_file` defines the format.

The pods that read and fill volumes stay in the core, in `operations.volumes`, because a deployment copies chains with
them.

Peers and member nodes are saved before the voters, so that their copies are never ahead. A restore checks every archive
before it changes anything. It fills a volume from a pod with the node's selector and tolerations, so that the volume is
created where the node can run.
"""

"""What the commands do, one package for each job. An operation emits events or returns values, and never prints."""

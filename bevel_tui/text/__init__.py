"""Parse and format text: users' files, YAML and JSON, quantities, addresses, lists of names and shell commands."""

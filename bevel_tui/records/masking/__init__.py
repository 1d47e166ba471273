"""The one mask for secrets in everything that leaves the program."""

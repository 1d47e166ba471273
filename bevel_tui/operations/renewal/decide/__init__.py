"""What a renewal does, from the Secrets that `Running` has. Pure."""

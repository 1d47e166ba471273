"""What a backup saves, and what a restore creates or refuses, from what `Running` has. Pure."""

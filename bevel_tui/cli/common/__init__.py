"""Options, prompts and help shared by the commands. They live here so that every module in `cli` is a command."""

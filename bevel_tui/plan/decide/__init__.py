"""The rules that turn a preset, what runs and a command into a proposal. Pure and synchronous."""

"""Pure, synchronous rules that turn a preset, the observed state and a command into a proposal."""

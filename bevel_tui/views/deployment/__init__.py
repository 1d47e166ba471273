"""What the screens and the terminal show of a run while it goes on."""

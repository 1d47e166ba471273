"""Text and tables that describe a run or a network, shared by the screens and the command line."""

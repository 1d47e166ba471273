"""Views of a run in progress, shared by the screens and the terminal output."""

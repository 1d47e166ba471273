"""Interpret the messages of other programs, so that the rules need no pattern tables of their own."""

"""Decide what a command removes, and what that means for the voters and organizations that remain."""

"""Mask secrets in all of bevel-tui's output."""

"""Turns answers into a Network: the questions, the proposals, and the errors in answers.

The wizard on screen and `bevel-tui setup --plain` share these declarations. They come from the Network's models.
"""

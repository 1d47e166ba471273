"""The code that executes a plan's steps, with one module for each kind of step."""

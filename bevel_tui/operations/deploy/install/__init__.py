"""Execution of the steps of a plan, with one module for each kind of step."""

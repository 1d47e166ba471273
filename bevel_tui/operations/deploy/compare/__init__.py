"""Observation of the steps of a plan, and the repair of manual changes before Helm applies a release."""

"""Rows and lines about running networks, for the dashboard and the start screen."""

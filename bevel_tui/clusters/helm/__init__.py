"""Helm: sources of charts, private copies that are prepared for an installation, and two drivers with one interface."""

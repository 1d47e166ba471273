"""Helm support: chart sources, private chart copies for installation, and two interchangeable drivers."""

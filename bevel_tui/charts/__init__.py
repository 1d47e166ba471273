"""Helm charts in memory: their files, patches and corrections, and how their pods behave."""

"""Exports of a plan for other deployment tools: Flux, Argo CD, helmfile.

All modules are pure, except that `files` writes the folder. Steps that a tool cannot do become an ExternalSecret, a
script or a manual step. The README of the export lists them in order. Exported files never contain secrets.
"""

"""Export a plan for another deployment tool: Flux, Argo CD or helmfile.

Steps that the tool cannot perform become an ExternalSecret, a script or a manual step, and the export's README lists
them in order. Exported files never contain secrets. Only the `files` module does any I/O.
"""

"""Types that several packages share, such as the preset's general fields, steps, events, errors and findings.

A type that only one package needs belongs in that package. Helpers belong in `text`, `masking`, `charts` or
`kubernetes_objects`.
"""

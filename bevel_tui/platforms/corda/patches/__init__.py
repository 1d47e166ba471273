"""Patches for Bevel's Corda charts, grouped by chart and discovered by `platforms.patch_catalogue`."""

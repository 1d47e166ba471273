"""Patches for Bevel's Indy charts, grouped by chart and discovered by `platforms.patch_catalogue`."""

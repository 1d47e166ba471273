"""Patches for Bevel's Substrate charts, grouped by chart and discovered by `platforms.patch_catalogue`."""

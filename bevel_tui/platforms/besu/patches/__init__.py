"""Patches for Bevel's Besu charts, grouped by chart. They are discovered by `platforms.patch_catalogue`."""

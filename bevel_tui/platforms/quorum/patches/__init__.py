"""Patches for Bevel's GoQuorum charts, grouped by chart. They are discovered by `platforms.patch_catalogue`."""

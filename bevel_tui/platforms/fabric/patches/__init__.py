"""Patches for Bevel's Fabric charts, grouped by chart. They are discovered by `platforms.patch_catalogue`."""

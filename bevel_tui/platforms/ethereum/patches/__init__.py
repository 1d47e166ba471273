"""Patches that apply to both the Besu and GoQuorum charts, discovered by `platforms.patch_catalogue`."""

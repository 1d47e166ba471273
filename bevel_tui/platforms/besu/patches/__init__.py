"""The patches of Bevel's charts for Besu, by chart. `platforms.patch_catalogue` finds them."""

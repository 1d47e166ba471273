"""The patches of Bevel's charts for Substrate, by chart. `platforms.patch_catalogue` finds them."""

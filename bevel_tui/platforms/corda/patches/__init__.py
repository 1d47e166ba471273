"""The patches of Bevel's charts for Corda, by chart. `platforms.patch_catalogue` finds them."""

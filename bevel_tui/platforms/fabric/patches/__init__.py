"""The patches of Bevel's charts for Fabric, by chart. `platforms.patch_catalogue` finds them."""

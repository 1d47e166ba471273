"""The patches of Bevel's charts for Indy, by chart. `platforms.patch_catalogue` finds them."""

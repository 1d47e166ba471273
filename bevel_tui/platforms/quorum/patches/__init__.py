"""The patches of Bevel's charts for GoQuorum, by chart. `platforms.patch_catalogue` finds them."""

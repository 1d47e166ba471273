"""The patches that fit the charts of all platforms. `platforms.patch_catalogue` finds them."""

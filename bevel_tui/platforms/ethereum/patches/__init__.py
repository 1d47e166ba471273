"""The patches that fit the charts of both Besu and GoQuorum. `platforms.patch_catalogue` finds them."""

"""Chart patches that apply to all platforms. `platforms.patch_catalogue` discovers them."""

"""The passwords that protect a closed (hardened) Fabric organization, and the patches and scripts that use them."""

"""The passwords that protect a closed Fabric organization, and the patches and scripts that use them."""

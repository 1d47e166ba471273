"""Gateway types that all layers share, such as each gateway's capabilities and a common route record."""

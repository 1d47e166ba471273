"""Read the configuration of channels and the definitions of chaincodes, explain their changes, and restore the preset's."""

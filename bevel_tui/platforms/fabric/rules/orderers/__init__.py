"""Refuse and announce changes to the orderers of a running Fabric network. These modules do no I/O."""

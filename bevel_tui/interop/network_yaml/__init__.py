"""Convert between a Network and network.yaml, the input file of Bevel's playbooks.

The entry points are `read.read_network_yaml` and `write.write_network_yaml`. Each platform has a module for its own
part of the file. The format is defined by Bevel's `platforms/network-schema.json` and by its playbooks. All functions
are pure.
"""

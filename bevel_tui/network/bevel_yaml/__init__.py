"""Keep released import paths working. The code is in `interop.network_yaml`."""

"""Keep released import paths working. The code is in `interop.adoption`."""

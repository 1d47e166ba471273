"""Keep released import paths working. The code is in `platforms.common.interop`."""

"""Former places of three types that released programs import. The code is in `clusters`."""

"""Write the files that `connect` hands to partners. The rest of Besu's explorer is in `ethereum.explorer`."""

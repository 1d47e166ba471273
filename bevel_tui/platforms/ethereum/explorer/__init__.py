"""Read blocks from Besu and GoQuorum nodes, either through the gateways or from inside a pod."""

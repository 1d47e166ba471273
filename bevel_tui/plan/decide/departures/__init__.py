"""Rules for organizations that leave a network or change their operator, and for what the network survives then."""

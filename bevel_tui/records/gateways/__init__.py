"""What all layers know of gateways: their facts, and their routes as one record."""

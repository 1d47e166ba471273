"""The one value per network from which the dashboard draws its headline, map, nodes, incident page and history."""

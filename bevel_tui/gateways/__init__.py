"""Gateway modules, each of which plans the releases that expose a cluster's endpoints to the network."""

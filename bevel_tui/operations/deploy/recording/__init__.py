"""Record the network's state before and after a run's changes, so that later runs know what actually happened."""

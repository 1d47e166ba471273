"""What a run stores about the network before and after its changes, so that later decisions judge what happened."""

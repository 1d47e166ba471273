"""Partners who run Besu with other tools: joining their chain, and letting their nodes follow ours."""

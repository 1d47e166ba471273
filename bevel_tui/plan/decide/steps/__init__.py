"""Rules that choose the action for each step of a deployment, and check whether the clusters would accept it."""

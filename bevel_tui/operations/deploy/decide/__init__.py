"""What each step of a deployment does, from its release and its objects in the cluster. Pure and synchronous."""

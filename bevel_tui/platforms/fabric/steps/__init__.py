"""The steps that deploy and update a Fabric network. `planner` assembles them into a plan."""

"""Gateway addresses and their DNS records. These are steps in the plan because nodes reach their peers by hostname."""

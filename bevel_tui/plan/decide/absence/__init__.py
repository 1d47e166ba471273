"""Rules for a deployment in which some of this operator's organizations take no part.

An absent organization stays in the plan. Its steps are pending, and a run in which another step needs one of them is
refused. Who runs an organization is stored, and never inferred from the clusters that respond.
"""

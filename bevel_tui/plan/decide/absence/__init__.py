"""Rules for a deployment in which some of this operator's organizations take no part.

An absent organization stays in the plan. Its steps are pending, and a run in which another step needs one of them is
refused. Who runs an organization is stored, and never inferred from the clusters that respond.

Each cluster stores the public files that organizations hand to each other, so a stopped network resumes without their
sender. A Fabric Job that has already done its work and needs the absent organization is postponed, and `status` reports
its release as missing until then.

A cluster that returns has older records, which give way to the newer ones. So that two people cannot change the network
in different clusters, an edit needs more than half of them, or exactly half with the first organization's.
"""

"""The steps that deploy and update a Fabric network. `planner` assembles them into a plan.

A channel's orderers change in a fixed order. `fabric.channel_members` plans admissions, additions, the withdrawal of
endpoints and removals. Each signer's Job asks the orderers itself before it signs, and `ordering_changes` restarts the
peers in between.
"""

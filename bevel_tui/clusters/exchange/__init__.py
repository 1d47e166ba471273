"""The exchange, through which operators pass bundles to each other without a server of ours.

Each organization has one file there, which holds everything that the others need from it, and which only its operator
replaces. So no write depends on another, and a lost, outdated or damaged file is put right by its owner's next
deployment. Anybody may have written anything, so `verify_bundle` decides what counts, and `inbox` keeps that in the
operator's own clusters.
"""

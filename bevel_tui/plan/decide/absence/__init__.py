"""Rules for a deployment in which some of this operator's organizations take no part."""

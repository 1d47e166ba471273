"""What a cluster would refuse in the middle of a run, found before the first change: pods, quotas and volumes."""

"""Use a cluster's objects to derive specific remedies for messages that only describe a symptom."""

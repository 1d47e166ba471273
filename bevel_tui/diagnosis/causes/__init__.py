"""Link related findings, so that each fault is reported once, as a root cause with its consequences."""

"""Combine the platform and gateway steps into a plan, which is one ordered graph. This package performs no I/O."""

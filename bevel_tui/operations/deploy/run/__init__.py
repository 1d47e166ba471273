"""The infrastructure that all steps share: scheduler, context, events and results. It is independent of step kinds."""
